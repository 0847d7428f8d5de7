package delivery

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// How long the commands of a file block may take. A commit waits for the checks.
const (
	CheckLimit = 25 * time.Second
	ThenLimit  = 5 * time.Minute
)

// Node is the machine that files and secrets are kept on.
type Node struct {
	Name     string
	StateDir string
	Secret   func(name string) (string, error) // as an agent would get it

	// Guard is called before the "then" commands of a set of files, and finish after them. An error of finish
	// counts as their failure. Guard may be nil.
	Guard func(context.Context) (finish func() error)
}

// Order lists the files and secrets that a node must have.
type Order struct {
	file.Order
	Index    uint64 // see [state.State.FilesIndex]
	Facts    file.Facts
	Secrets  map[string]state.Secret
	Replaced []state.ReplacedSecret // values to keep for a rollback
}

// Pass is one comparison of a node with its order.
type Pass struct {
	Node
	Order
	Fetch func(context.Context, string) ([]byte, error) // gets the value with an ID from another member

	mu       sync.Mutex
	outcomes map[string]file.Outcome // by path, or name of a secret
}

func unfinished(f file.Wanted) file.Outcome {
	return file.Outcome{Code: fault.FileNotPlaced, Err: file.ErrInProgress, Unusable: f.Required}
}

// Receipt reports on an order, and may be called while the pass hangs. A file counts as not installed if the pass
// has not reached it, or is working on an older version.
func (p *Pass) Receipt(o Order) state.Receipt {
	p.mu.Lock()
	all := maps.Clone(p.outcomes)
	p.mu.Unlock()
	for _, f := range o.Files {
		if !slices.ContainsFunc(p.Files, func(own file.Wanted) bool { return own.Path == f.Path && reflect.DeepEqual(own.Spec, f.Spec) }) {
			f.Required = f.Required || all[f.Path].Unusable
			all[f.Path] = unfinished(f)
		}
	}
	return state.NewReceipt(o.Index, all)
}

func (p *Pass) note(object string, o file.Outcome) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outcomes[object] = o
}

// Start begins the pass, and returns a channel that is closed when it has finished.
func (p *Pass) Start(ctx context.Context) <-chan struct{} {
	p.outcomes = map[string]file.Outcome{}
	for name := range p.Secrets {
		p.note(name, file.Outcome{Code: fault.SecretNotCarried, Err: file.ErrInProgress})
	}
	for _, f := range p.Files {
		p.note(f.Path, unfinished(f))
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.keepSecrets(ctx) // files may contain them
		p.keepFiles(ctx)
	}()
	return ended
}

func (p *Pass) keepFiles(ctx context.Context) {
	h := p.host(ctx, p.Specs(), p.Facts)
	defer h.close()
	file.Sync(h, p.Order.Order, func(path string, o file.Outcome) {
		switch d := h.files[path]; {
		case d == nil: // restored after its block was removed
			return
		case o.Err == file.ErrChanged:
			o.Err = fmt.Errorf("%w at %s", o.Err, d.changed.UTC().Format("2006-01-02 15:04 MST"))
		case o.Err != file.ErrInProgress:
			o.Err = h.discreet(path, o.Err)
		}
		p.note(path, o)
	})
	h.prune()
}
