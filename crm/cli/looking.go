package cli

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// lookNews is after how long a person hears what is waited for.
const lookNews = time.Second

// changeOf is a change of a node or a resource, tried or made.
func changeOf(a *App, verb string, off bool, change func() (*api.Change, error)) (*api.Change, error) {
	if verb == "cleanup" || verb == "ready" || verb == "manage" || verb == "maintenance" && off {
		return afterProbing(a, change)
	}
	c, err := change()
	if err == nil {
		tellNotes(a, c)
	}
	return c, err
}

// afterProbing makes a change that ends a maintenance, or a refresh: the nodes are asked first what runs there.
// It says so if that takes a while, and then which nodes have not answered.
func afterProbing(a *App, change func() (*api.Change, error)) (*api.Change, error) {
	answered, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		late := time.NewTimer(lookNews)
		defer late.Stop()
		select {
		case <-late.C:
			a.note("Asking the nodes what runs there…")
		case <-answered:
		}
	}()
	c, err := change()
	close(answered)
	<-over
	if err == nil {
		tellNotes(a, c)
	}
	return c, err
}

func tellNotes(a *App, c *api.Change) {
	for _, text := range c.Notes {
		a.note("note: %s", text)
	}
	if a.Yes { // otherwise they were told before the question
		for _, text := range c.Resets {
			a.note("%s", text)
		}
	}
}
