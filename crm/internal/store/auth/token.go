package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
)

// Token returns a token for a user whose password has been verified. The nonce must not contain a dot.
//
// A token is NAME.NONCE.SIGNATURE and is stored nowhere. The signature covers the user's current
// password, so the token is valid on all members until the password or the secret changes.
func (s *State) Token(name, nonce string) string {
	u, text := s.Users[name], base64.RawURLEncoding.EncodeToString([]byte(name))+"."+nonce+"."
	mac := hmac.New(sha256.New, []byte(s.Secret))
	fmt.Fprintf(mac, "%s%d.%s", text, u.Since, u.Hash)
	return text + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// userOf verifies a token.
func (s *State) userOf(token string) (name string, valid bool) {
	encoded, rest, _ := strings.Cut(token, ".")
	nonce, _, _ := strings.Cut(rest, ".")
	decoded, err := base64.RawURLEncoding.DecodeString(encoded)
	name = string(decoded)
	return name, err == nil && len(s.Users[name].Hash) > 0 && hmac.Equal([]byte(token), []byte(s.Token(name, nonce)))
}
