package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/blockdev"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// serve answers at the lab's socket until the lab is closed.
func (k *keeper) serve() error {
	listener, err := api.ListenLocal(k.place.socket())
	if err != nil {
		return err
	}
	server := &http.Server{
		Handler: k.routes(), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: k.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Warn}),
	}
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
			k.log.Error("this lab is no longer reachable", "error", err)
		}
	}()
	return nil
}

func (k *keeper) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", answer(func(context.Context, struct{}) (*Status, error) { return k.status(), nil }))
	mux.HandleFunc("GET /records", answer(func(context.Context, struct{}) (*records.Report, error) { return k.observer.Report(), nil }))
	mux.HandleFunc("POST /change", answer(k.change))
	mux.HandleFunc("POST /down", func(w http.ResponseWriter, r *http.Request) {
		answer(func(context.Context, struct{}) (*Removed, error) { return k.close() })(w, r)
		_ = http.NewResponseController(w).Flush()
		k.leave()
	})
	return mux
}

// answer makes a handler of a function.
func answer[Question, Answer any](f func(context.Context, Question) (*Answer, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var question Question
		var out any
		err := error(nil)
		if r.Method == http.MethodPost {
			err = json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&question)
		}
		if err == nil {
			out, err = f(r.Context(), question)
		}
		w.Header().Set("Content-Type", "application/json")
		if err != nil {
			w.WriteHeader(http.StatusConflict)
			out = asError(err)
		}
		_ = json.NewEncoder(w).Encode(out) // the other side is gone
	}
}

// Verb is something to do to hosts.
type Verb string

// The verbs.
const (
	Kill  Verb = "kill"    // cut the power
	Boot  Verb = "boot"    // switch on, and wait until it is up
	Cut   Verb = "cut"     // drop what goes between hosts
	Heal  Verb = "heal"    // let it through again
	Fence Verb = "fencing" // let the fence device behave in some way towards them
)

// The verbs that need virtual machines.
const (
	Panic     Verb = "panic"
	Pause     Verb = "pause"
	Resume    Verb = "resume"
	DiskFault Verb = "disk"
	Clock     Verb = "clock"
	Snapshot  Verb = "snapshot"
	Revert    Verb = "revert"
)

// Change is a request to do something to hosts.
type Change struct {
	Verb  Verb     `json:"verb"`
	Hosts []string `json:"hosts"` // or sites; none: all of them
	// For Cut and Heal:
	From   []string `json:"from,omitempty"`  // only between the hosts and these; none: everybody
	Links  []int    `json:"links,omitempty"` // only on these; none: all
	Loss   int      `json:"loss,omitempty"`  // so many of a hundred packets get lost; 0: all
	OneWay bool     `json:"one-way,omitempty"`
	// For Fence:
	Fault Fault         `json:"mood,omitempty"`
	Time  time.Duration `json:"time,omitempty"` // of Slow and Stale; 0: FaultTime
	// For DiskFault:
	DiskFault blockdev.Fault `json:"disk-fault,omitempty"`
	Disks     []string       `json:"disks,omitempty"` // none: the shared disks, or all disks for a repair
	// For Clock:
	Offset time.Duration `json:"offset,omitempty"`
	// For Snapshot and Revert:
	Snapshot string `json:"snapshot,omitempty"`
}

// change carries a change out and returns what is then. It goes on if the client is gone:
// half a cut is worse than a whole one.
func (k *keeper) change(ctx context.Context, c Change) (*Status, error) {
	ctx = context.WithoutCancel(ctx)
	if err := k.checkChange(c); err != nil {
		return nil, err
	}
	if len(c.Hosts) == 0 {
		c.Hosts = k.lab.Hosts()
	}
	if c.Verb != Cut && c.Verb != Heal {
		c.Hosts = k.status().Expand(c.Hosts...)
	}
	var err error
	switch c.Verb {
	case Kill:
		err = each(c.Hosts, k.machines.Kill)
	case Boot:
		err = k.boot(ctx, c.Hosts)
	case Cut, Heal:
		err = k.rewire(c)
	case Fence:
		err = k.setFault(c)
	case Panic, Pause, Resume, DiskFault, Clock, Snapshot, Revert:
		err = k.changeVMs(ctx, c)
	default:
		err = fail(api.BadRequest, "the lab does not support the request %q: it was created by another version", c.Verb)
	}
	if err != nil {
		return nil, err
	}
	return k.status(), nil
}

func (k *keeper) checkChange(c Change) error {
	for _, name := range k.status().Expand(slices.Concat(c.Hosts, c.From)...) {
		if !slices.Contains(k.everybody(), name) {
			return fail(api.NoSuch, "there is no host %q in lab %s: the hosts are %s", name, k.options.Name, list(k.everybody()))
		}
	}
	if slices.Contains(c.Hosts, hosts.Client) && c.Verb != Cut && c.Verb != Heal {
		return fail(api.NotApplicable, "the client host has no power switch: it is outside the cluster and only observes the nodes")
	}
	for _, link := range c.Links {
		if link < 0 || link >= k.options.Links {
			return fail(api.NoSuch, "there is no link %d in lab %s: they are numbered from 0 to %d", link, k.options.Name, k.options.Links-1)
		}
	}
	if c.Loss < 0 || c.Loss > 100 {
		return fail(api.BadRequest, "%d is not a valid packet loss percentage", c.Loss)
	}
	return nil
}

// each does something to several hosts at the same time.
func each(names []string, do func(string) error) error {
	return errors.Join(parallel.Map(names, do)...)
}

// rewire cuts or heals wires at the switch, all at once.
func (k *keeper) rewire(c Change) error {
	s := k.status()
	k.changing.Lock()
	defer k.changing.Unlock()
	loss := 0
	if c.Verb == Cut {
		loss = cmp.Or(c.Loss, 100)
	}
	links := c.Links
	if len(links) == 0 {
		for link := range k.options.Links {
			links = append(links, link)
		}
	}
	next := s.rewire(k.wires, c, links, loss)
	if err := k.lab.SetCuts(next.rules()...); err != nil {
		return err
	}
	k.wires = next
	return nil
}
