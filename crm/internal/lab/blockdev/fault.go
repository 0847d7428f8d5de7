package blockdev

import (
	"context"
	"errors"
	"sync"

	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Fault is how a disk treats requests.
type Fault string

// The faults.
const (
	Works Fault = "works"
	Fails Fault = "fails" // each request returns an I/O error
	Hangs Fault = "hangs" // each request waits until the fault changes
)

// Export is one machine's connection to a disk.
type Export struct {
	storage Storage
	size    int64

	mu      sync.Mutex
	fault   Fault
	changed chan struct{} // closed when fault changes
}

// NewExport returns a working connection to a disk of size bytes.
func NewExport(storage Storage, size int64) *Export {
	return &Export{storage: storage, size: size, fault: Works, changed: make(chan struct{})}
}

// SetFault applies a fault to all later requests, and to those that hang.
func (e *Export) SetFault(f Fault) {
	e.mu.Lock()
	defer e.mu.Unlock()
	close(e.changed)
	e.fault, e.changed = f, make(chan struct{})
}

// admit waits while the disk hangs, and returns an error if the request must not be executed.
func (e *Export) admit(ctx context.Context) error {
	for {
		e.mu.Lock()
		fault, changed := e.fault, e.changed
		e.mu.Unlock()
		switch fault {
		case Works:
			return ctx.Err()
		case Fails:
			return errors.New("injected I/O error")
		}
		if err := notify.Wait(ctx, changed); err != nil {
			return err
		}
	}
}
