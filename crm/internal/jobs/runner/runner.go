package runner

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Config is what a runner needs of its daemon.
type Config struct {
	Node      string
	RunDir    string // for the attempts' files; it is empty after a boot
	OutputDir string
	Secret    func(name string) (string, error)
	Report    func(ctx context.Context, token uint64, end jobstate.End) // returns when the log has answered
	Log       hclog.Logger
}

// Runner has an attendant for each attempt of its node.
type Runner struct {
	Config
	life context.Context // its end leaves the commands running, for the next daemon
	quit context.CancelFunc
	work sync.WaitGroup

	mu       sync.Mutex
	attempts map[uint64]*attempt
	looked   bool                    // for the files of an earlier daemon
	ended    chan bool               // one value: there may be output to remove; true if it was large
	gone     func(token uint64) bool // by the latest call of Carry
}

// sweepPause is the least time between two sweeps, unless an output was large.
const sweepPause = time.Minute

// New makes a runner. Close ends it.
func New(cfg Config) *Runner {
	r := &Runner{Config: cfg, attempts: map[uint64]*attempt{}, ended: make(chan bool, 1)}
	r.life, r.quit = context.WithCancel(context.Background())
	r.work.Go(r.sweepAfterEnds)
	return r
}

// Close leaves the commands running.
func (r *Runner) Close() {
	r.mu.Lock()
	r.quit()
	r.mu.Unlock()
	r.work.Wait()
}

// Task is a command that the log has as running in this boot of this node.
type Task struct {
	Token uint64
	Title string                // in the list of processes
	Halt  string                // why it has to end
	Order func() (Order, error) // nil if it may continue, but must not start
}

// Sync is Carry for the attempts of a book. An attempt does not start if its ticket has become unusable since it was ordered.
func (r *Runner) Sync(b jobstate.Book, boot uint64, unusableTickets ...string) {
	var tasks []Task
	for _, d := range b.On(r.Node) {
		if d.Boot != boot {
			continue
		}
		task := Task{Token: d.Token, Title: fmt.Sprintf("%s/%d", d.Job.Name, d.Run.ID), Halt: d.Halt}
		if !slices.Contains(unusableTickets, d.Job.Ticket) {
			task.Order = func() (Order, error) { return r.orderFor(d) }
		}
		tasks = append(tasks, task)
	}
	r.Carry(tasks, unrecorded(b))
}

// Carry starts the commands of some tasks, and ends all others. gone tells whose output is no longer needed.
// The tasks must be at least as new as this daemon's join: older ones include some whose files are gone.
func (r *Runner) Carry(tasks []Task, gone func(token uint64) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.gone = gone
	wanted := map[uint64]bool{}
	for _, t := range tasks {
		wanted[t.Token] = true
		r.attend(t.Token, &t).halt(t.Halt)
	}
	r.adopt()
	for token, a := range r.attempts {
		if !wanted[token] {
			a.halt("the cluster abandoned the attempt")
			a.release()
		}
	}
}

// adopt attends to what an earlier daemon has left, once.
func (r *Runner) adopt() {
	if r.looked {
		return
	}
	r.looked = true
	entries, _ := os.ReadDir(r.RunDir)
	for _, e := range entries {
		if token, err := strconv.ParseUint(e.Name(), 10, 64); err == nil {
			r.attend(token, nil)
		}
	}
}

// Busy reports whether a command may be running. That is so until the attempts of an earlier daemon are adopted.
func (r *Runner) Busy() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.attempts {
		select {
		case <-a.over:
		default:
			return true
		}
	}
	return !r.looked
}

// EndAll ends all commands, and says whether they have ended before ctx. They are reported as interrupted.
func (r *Runner) EndAll(ctx context.Context, why string) bool {
	r.mu.Lock()
	r.adopt()
	var all []*attempt
	for _, a := range r.attempts {
		a.halt(why)
		all = append(all, a)
	}
	r.mu.Unlock()
	for _, a := range all {
		if notify.Wait(ctx, a.over) != nil {
			return false
		}
	}
	return true
}

// EndEarlier precedes the join of a new boot, which makes the attempts of earlier ones count as over. A lost
// run-time folder counts as a boot too, and then their commands still run.
func (r *Runner) EndEarlier(ctx context.Context, b jobstate.Book, boot uint64) error {
	for _, d := range b.On(r.Node) {
		if d.Boot == boot {
			continue
		}
		if err := r.family(d.Token).Kill(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *Runner) sweepAfterEnds() {
	var due <-chan time.Time
	for {
		select {
		case large := <-r.ended:
			if !large {
				if due == nil {
					due = time.After(sweepPause)
				}
				continue
			}
		case <-due:
		case <-r.life.Done():
			return
		}
		due = nil
		r.mu.Lock()
		gone := r.gone
		r.mu.Unlock()
		sweep(r.OutputDir, gone)
	}
}
