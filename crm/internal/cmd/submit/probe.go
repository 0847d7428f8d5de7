package submit

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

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
