package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// leavePause is how long a node may take to end its services before it is told what it waits for,
// and how often that is looked at.
const leavePause = 3 * time.Second

// whileItEnds lets a node leave, which may take minutes where a service does not stop, and tells
// what it waits for whenever that changes.
func whileItEnds(ctx context.Context, a *App, node string, leave func(context.Context) (*api.Change, error)) (*api.Change, error) {
	watching, end := context.WithCancel(ctx)
	told := make(chan struct{})
	go func() {
		defer close(told)
		last := ""
		for tick := time.NewTicker(leavePause); ; {
			select {
			case <-watching.Done():
				tick.Stop()
				return
			case <-tick.C:
			}
			if st, err := a.API().Status(watching); err == nil {
				if text := leavingText(st, node); text != "" && text != last {
					a.note("%s", text)
					last = text
				}
			}
		}
	}()
	change, err := leave(ctx)
	end()
	<-told
	return change, err
}

// leavingText says what keeps a node from leaving, or "".
func leavingText(st *api.Status, node string) string {
	left := servicesOn(st, node)
	if len(left) == 0 {
		return ""
	}
	text := "Waiting until these have ended here: " + strings.Join(left, ", ")
	for _, f := range st.Failures {
		if f.Node == node && f.Operation == "stop" && slices.Contains(left, f.Resource) {
			text += fmt.Sprintf("\n  the stop of %s failed: %s", f.Resource, f.Result)
			if f.Reason != "" {
				text += " (" + f.Reason + ")"
			}
		}
	}
	return text
}
