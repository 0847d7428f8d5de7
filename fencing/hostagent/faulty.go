package hostagent

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Fault is how a device misbehaves towards one host. The zero value is good
// behaviour.
type Fault struct {
	Slow   Span `json:"slow,omitzero"`    // waits before it does anything
	Late   Span `json:"late,omitzero"`    // does it at once, answers later
	Hang   bool `json:"hang,omitempty"`   // never answers, until the fault changes
	Refuse bool `json:"refuse,omitempty"` // says no
	Lie    bool `json:"lie,omitempty"`    // says done, and does nothing; its status agrees with the lie

	// Switching is how long the device needs to change the power state, in addition to Slow. It
	// delays neither a query nor a request for the state that the host already has.
	Switching Span `json:"switching,omitzero"`
	// Stale is how long the status keeps reporting the previous state after the device has noticed a change.
	Stale Span `json:"stale,omitzero"`
}

// Span is a time.Duration that reads and writes as "2s".
type Span time.Duration

// MarshalText writes the span as time.Duration does.
func (s Span) MarshalText() ([]byte, error) { return []byte(time.Duration(s).String()), nil }

// UnmarshalText reads what time.ParseDuration takes.
func (s *Span) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*s = Span(d)
	return err
}

// Faulty is a Power that misbehaves as told. Without faults it is the Power that it wraps.
type Faulty struct {
	Power

	mu       sync.Mutex
	faults   map[string]Fault
	pretends map[string]bool  // host: the state that a lie claims
	changed  notify.Broadcast // closed at the next change of a fault
	asked    map[string]int   // host: how often it was to be switched
	readings map[string]reading
}

// reading is the power state that the device reports for a host.
type reading struct {
	on       bool
	outdated time.Time // when the device first saw another state; zero while the reading is current
}

// Asked is how often a host was to be switched on or off so far. A request keeps the fault
// that was set when it was counted.
func (m *Faulty) Asked(host string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.asked[host]
}

var _ Power = (*Faulty)(nil)

// AllHosts is the name that sets the fault for every host that has none of its own.
const AllHosts = "*"

// SetFault sets the fault for a host, or for [AllHosts]. Hanging requests return with an
// error. The zero Fault also ends false status reports about the host.
func (m *Faulty) SetFault(host string, fault Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.faults == nil {
		m.faults = map[string]Fault{}
	}
	m.faults[host] = fault
	if !fault.Lie {
		if host == AllHosts {
			clear(m.pretends)
		}
		delete(m.pretends, host)
	}
	m.changed.Notify()
}

// fault returns the fault for a host, and a channel that is closed when any fault changes.
func (m *Faulty) fault(host string) (Fault, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	fault, own := m.faults[host]
	if !own {
		fault = m.faults[AllHosts]
	}
	return fault, m.changed.Next()
}

// begin acts out what comes before an answer.
func (m *Faulty) begin(ctx context.Context, host string, switches bool) (Fault, error) {
	fault, changed := m.fault(host)
	if switches {
		m.mu.Lock()
		if m.asked == nil {
			m.asked = map[string]int{}
		}
		m.asked[host]++
		m.mu.Unlock()
	}
	if fault.Hang {
		select {
		case <-changed:
			return fault, errors.New("the device hung")
		case <-ctx.Done():
			return fault, ctx.Err()
		}
	}
	if err := pause(ctx, fault.Slow); err != nil {
		return fault, err
	}
	if fault.Refuse {
		return fault, fmt.Errorf("the device refuses to act on %s", host)
	}
	return fault, nil
}

func pause(ctx context.Context, d Span) error {
	if d <= 0 {
		return nil
	}
	return sleep.For(ctx, time.Duration(d))
}

// Off switches a host off, subject to its fault.
func (m *Faulty) Off(ctx context.Context, host string) error {
	return m.set(ctx, host, false, m.Power.Off)
}

// On switches a host on, subject to its fault.
func (m *Faulty) On(ctx context.Context, host string) error {
	return m.set(ctx, host, true, m.Power.On)
}

func (m *Faulty) set(ctx context.Context, host string, on bool, do func(context.Context, string) error) error {
	fault, err := m.begin(ctx, host, true)
	if err != nil {
		return err
	}
	if fault.Lie {
		m.pretend(host, on)
		return pause(ctx, fault.Late)
	}
	if fault.Switching > 0 {
		was, err := m.Power.Status(ctx, host)
		if err == nil && was != on {
			err = pause(ctx, fault.Switching)
		}
		if err != nil {
			return err
		}
	}
	if err := do(ctx, host); err != nil {
		return err
	}
	m.read(host, on, fault.Stale)
	return pause(ctx, fault.Late)
}

// read records the true state of a host, and returns the state that the device reports.
func (m *Faulty) read(host string, on bool, stale Span) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	r, known := m.readings[host]
	if r.outdated.IsZero() {
		r.outdated = time.Now()
	}
	if !known || r.on == on || time.Since(r.outdated) >= time.Duration(stale) {
		r = reading{on: on}
	}
	if m.readings == nil {
		m.readings = map[string]reading{}
	}
	m.readings[host] = r
	return r.on
}

func (m *Faulty) pretend(host string, on bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.pretends == nil {
		m.pretends = map[string]bool{}
	}
	m.pretends[host] = on
}

// Status tells whether a host is on, subject to its fault.
func (m *Faulty) Status(ctx context.Context, host string) (bool, error) {
	fault, err := m.begin(ctx, host, false)
	if err != nil {
		return false, err
	}
	m.mu.Lock()
	claim, lied := m.pretends[host]
	m.mu.Unlock()
	if fault.Lie && lied {
		return claim, nil
	}
	on, err := m.Power.Status(ctx, host)
	if err != nil {
		return false, err
	}
	return m.read(host, on, fault.Stale), nil
}

// List returns the hosts; the fault for [AllHosts] counts.
func (m *Faulty) List(ctx context.Context) ([]string, error) {
	if _, err := m.begin(ctx, AllHosts, false); err != nil {
		return nil, err
	}
	return m.Power.List(ctx)
}
