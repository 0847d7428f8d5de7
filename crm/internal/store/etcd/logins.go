package etcd

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"golang.org/x/crypto/bcrypt"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	failureInterval = time.Second         // between two failed logins of one source, on average
	failureCredit   = 5 * failureInterval // allows a few failures without a delay
	loginTimeout    = 10 * time.Second    // the longest that a login waits for its turn
	loginMemory     = time.Minute         // how often idle sources and verified passwords are forgotten
	maxHashCost     = 14                  // about a second, during which other logins may have to wait
)

// logins hashes and verifies passwords on one node, with at most a quarter of the CPUs, or one.
//
// The logins of one source take turns, and are delayed after failures. Nothing is counted per user
// alone, because anybody could then lock a user out.
type logins struct {
	hashing  semaphore
	suspects semaphore // of all sources with recent failures, only one at a time competes for hashing
	key      []byte    // for the digests in verified

	mu       sync.Mutex
	sources  map[loginSource]*loginTurns
	verified map[string]bool // etcd's Go client logs in again for each stream
	swept    time.Time
}

type loginSource struct {
	address netip.Addr
	user    string // empty for all unknown users
}

type loginTurns struct {
	turn      semaphore
	notBefore time.Time // belongs to the holder of the turn
	used      time.Time // under logins.mu
}

type semaphore chan struct{}

func (s semaphore) acquire(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s semaphore) release() { <-s }

func newLogins() *logins {
	return &logins{
		hashing: make(semaphore, max(1, runtime.GOMAXPROCS(0)/4)), suspects: make(semaphore, 1), key: []byte(rand.Text()),
		sources: map[loginSource]*loginTurns{}, verified: map[string]bool{},
	}
}

func (l *logins) turnsOf(source loginSource) *loginTurns {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Sub(l.swept) > loginMemory {
		maps.DeleteFunc(l.sources, func(_ loginSource, t *loginTurns) bool { return now.Sub(t.used) > loginMemory })
		clear(l.verified)
		l.swept = now
	}
	if l.sources[source] == nil {
		l.sources[source] = &loginTurns{turn: make(semaphore, 1)}
	}
	l.sources[source].used = now
	return l.sources[source]
}

// verify checks a password. The delay comes before the check, so a client cannot avoid it by disconnecting.
func (l *logins) verify(ctx context.Context, source loginSource, hash []byte, password string) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	t := l.turnsOf(source)
	if !t.turn.acquire(ctx) {
		return rpctypes.ErrGRPCRequestTooManyRequests
	}
	defer t.turn.release()
	if sleep.For(ctx, time.Until(t.notBefore)) != nil {
		return rpctypes.ErrGRPCRequestTooManyRequests
	}
	if time.Since(t.notBefore) < loginMemory {
		if !l.suspects.acquire(ctx) {
			return rpctypes.ErrGRPCRequestTooManyRequests
		}
		defer l.suspects.release()
	}
	err := l.compare(ctx, hash, password)
	if err != nil {
		t.notBefore = time.Now().Add(max(time.Until(t.notBefore), -failureCredit) + failureInterval)
	}
	return err
}

func (l *logins) compare(ctx context.Context, hash []byte, password string) error {
	if cost, err := bcrypt.Cost(hash); err != nil {
		return rpctypes.ErrGRPCAuthFailed
	} else if cost > maxHashCost {
		return status.Errorf(codes.FailedPrecondition, "the user's imported password has a bcrypt cost above %d: set the password again", maxHashCost)
	}
	mac := hmac.New(sha256.New, l.key)
	mac.Write([]byte(password))
	digest := string(mac.Sum(nil)) + string(hash)
	if l.isVerified(digest) {
		return nil
	}
	if !l.hashing.acquire(ctx) {
		return rpctypes.ErrGRPCRequestTooManyRequests
	}
	defer l.hashing.release()
	if !l.isVerified(digest) && bcrypt.CompareHashAndPassword(hash, []byte(password)) != nil {
		return rpctypes.ErrGRPCAuthFailed
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.verified[digest] = true
	return nil
}

func (l *logins) isVerified(digest string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.verified[digest]
}

// hash returns the hash of a new password. A client may instead send a hash in base64.
func (l *logins) hash(ctx context.Context, password, hashed string) ([]byte, error) {
	if password == "" && hashed != "" {
		hash, err := base64.StdEncoding.DecodeString(hashed)
		if cost, invalid := bcrypt.Cost(hash); err != nil || invalid != nil || cost > maxHashCost {
			return nil, status.Errorf(codes.InvalidArgument, "a hashed password must be a bcrypt hash in base64, with a cost of at most %d", maxHashCost)
		}
		return hash, nil
	}
	if !l.hashing.acquire(ctx) {
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	defer l.hashing.release()
	return bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
}
