package replicated

import (
	"sync"
	"time"
)

// Trouble is a fault that counts only after it has lasted a while, because each failover causes brief ones.
type Trouble struct {
	mu    sync.Mutex
	why   string
	since time.Time
}

// Is notes what is wrong at the moment, "" if nothing is.
func (t *Trouble) Is(why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if why == "" || t.why == "" {
		t.since = time.Now()
	}
	t.why = why
}

// Now is what was noted last.
func (t *Trouble) Now() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.why
}

// Lasts is what has been wrong for a while, or "".
func (t *Trouble) Lasts() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.since) < 3*time.Second {
		return ""
	}
	return t.why
}
