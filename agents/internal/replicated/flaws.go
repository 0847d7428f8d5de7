package replicated

import (
	"cmp"
	"context"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
)

// Flaws are faults that make a responsive server useless to others, now or after its next start. Finding them needs
// programs and connections to other nodes, which must not delay a failover. So monitors look for them, and the watch
// uses their results.
type Flaws struct {
	Deaf   Finding // why the server does not listen at its node's address
	Doomed Finding // why it would not start again, or not serve then
	Fatal  Finding // the same, if it would not start at all
	Unlike Finding // why the primary's clients would fail on this replica
}

// Closed is why others can not connect to this server, or "".
func (i Instance) Closed() string { return cmp.Or(i.Flaws.Deaf.String(), i.Unreached(i.Node)) }

// Flaw is the gravest one that was last found, or "".
func (i Instance) Flaw() string {
	return cmp.Or(i.Flaws.Deaf.String(), i.Flaws.Doomed.String(), i.Unreached(i.Node), i.Flaws.Unlike.String())
}

// Flawed is the monitor's answer for a flaw.
func (i Instance) Flawed(code agents.Code, flaw string) error {
	return CannotRestart(flaw == i.Flaws.Fatal.String(), Says(code, "%s", flaw))
}

// Finding is what the last examination of a server found, "" if nothing. The zero value is ready.
type Finding struct {
	mu  sync.Mutex
	why string
}

// Set replaces the finding, unless the examination was broken off.
func (f *Finding) Set(ctx context.Context, why string) {
	if ctx.Err() != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.why = why
}

func (f *Finding) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.why
}
