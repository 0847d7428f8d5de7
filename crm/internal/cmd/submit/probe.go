package submit

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
)

// noteResets tells which connections a change ends that lets a virtual server return, when nobody is asked. An error
// is left to the change itself.
func noteResets(ctx context.Context, a *console.App, try func() (*api.Change, error)) {
	balances := false
	if st, err := a.API().StateAsAllowed(ctx); err == nil {
		balances = len(lb.View{State: st}.VirtualServers()) > 0
	}
	if !balances {
		return
	}
	if dry, err := try(); err == nil && dry.Plan != nil {
		for _, text := range dry.Plan.Resets {
			a.Note("note: %s", text)
		}
	}
}

// lookNews is after how long a person hears what is waited for.
const lookNews = time.Second

// changeOf is a change of a node or a resource, tried or made.
func changeOf(a *console.App, verb string, off bool, change func() (*api.Change, error)) (*api.Change, error) {
	if verb == "cleanup" || verb == "ready" || verb == "manage" || verb == "maintenance" && off {
		return afterProbing(a, change)
	}
	c, err := change()
	if err == nil {
		TellNotes(a, c)
	}
	return c, err
}

// afterProbing makes a change that ends a maintenance, or a refresh: the nodes are asked first what runs there.
// It says so if that takes a while, and then which nodes have not answered.
func afterProbing(a *console.App, change func() (*api.Change, error)) (*api.Change, error) {
	answered, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		late := time.NewTimer(lookNews)
		defer late.Stop()
		select {
		case <-late.C:
			a.Note("Asking the nodes what runs there…")
		case <-answered:
		}
	}()
	c, err := change()
	close(answered)
	<-over
	if err == nil {
		TellNotes(a, c)
	}
	return c, err
}

func TellNotes(a *console.App, c *api.Change) {
	for _, text := range c.Notes {
		a.Note("note: %s", text)
	}
	if a.Yes { // otherwise they were told before the question
		for _, text := range c.Resets {
			a.Note("%s", text)
		}
	}
}
