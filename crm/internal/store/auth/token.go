package auth

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"
)

// A token expires when no member has seen it for some periods. Periods are counted in the log, so expiry needs no
// synchronized clocks, and a token that is in use on one member stays valid on all.
const (
	// PeriodLength is how often the leader begins a period, and members report the tokens that they have seen.
	PeriodLength = time.Minute

	renewalAge = 2 // younger tokens are not reported, because most of them serve only one command
	maxAge     = 7 // renewalAge plus etcd's default of five minutes

	maxRenewed = 50_000 // further tokens expire, and their clients log in again
)

// Token returns a token for a user whose password has been verified. The random text must not contain a dot.
//
// A token is NAME.PERIOD-RANDOM.SIGNATURE. The signature covers the user's current password, so the token is valid on
// all members until it expires or the password changes.
func (s *State) Token(name, random string) string {
	return s.sign(name, fmt.Sprint(s.Period, "-", random))
}

func (s *State) sign(name, id string) string {
	u, text := s.Users[name], base64.RawURLEncoding.EncodeToString([]byte(name))+"."+id+"."
	mac := hmac.New(sha256.New, []byte(s.Secret))
	fmt.Fprintf(mac, "%s%d.%s", text, u.Since, u.Hash)
	return text + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// Login is the content of a valid token.
type Login struct {
	User string
	// Renew is the token's ID if the token is old enough for its use to be reported.
	Renew string
}

// Login verifies a token.
func (s *State) Login(token string) (l Login, valid bool) {
	encoded, rest, _ := strings.Cut(token, ".")
	id, _, _ := strings.Cut(rest, ".")
	name, err := base64.RawURLEncoding.DecodeString(encoded)
	period, _, _ := strings.Cut(id, "-")
	issued, _ := strconv.ParseUint(period, 10, 64) // 0 for a token of release 0.4
	seen := max(issued, s.Renewed[id])
	if err != nil || len(s.Users[string(name)].Hash) == 0 || s.Period > seen+maxAge || !hmac.Equal([]byte(token), []byte(s.sign(string(name), id))) {
		return l, false
	}
	if l.User = string(name); s.Period >= seen+renewalAge {
		l.Renew = id
	}
	return l, true
}

// Report is an operation in the log that renews tokens, and may begin a period.
type Report struct {
	Renew  []string `json:"renew,omitempty"`
	Begin  uint64   `json:"begin,omitempty"`  // the number of the next period
	Secret string   `json:"secret,omitempty"` // random, for a store that has none yet
}

// After returns the state after a report.
func (s *State) After(r *Report) *State {
	next := *s
	next.Period, next.Secret, next.Renewed = max(s.Period, r.Begin), cmp.Or(s.Secret, r.Secret), map[string]uint64{}
	maps.Copy(next.Renewed, s.Renewed)
	maps.DeleteFunc(next.Renewed, func(_ string, seen uint64) bool { return next.Period > seen+maxAge })
	for _, id := range r.Renew {
		if _, known := next.Renewed[id]; known || len(next.Renewed) < maxRenewed {
			next.Renewed[id] = next.Period
		}
	}
	return &next
}

// keepsTokens reports whether tokens outlast changes that leave the password as it is. Logs before format 11 have no periods.
func (s *State) keepsTokens() bool { return s.Period > 0 }
