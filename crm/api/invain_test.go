package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestWhatIsMountedByHandElsewhereIsNotStopped(t *testing.T) {
	f, c := guardedLab(t, "n1", "n2")
	where := f.on(t, "web")
	other := map[string]string{"n1": "n2", "n2": "n1"}[where]
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: other, Name: state.AsideAttribute, Value: "web /mnt"}})
	_, move := c.Resource(t.Context(), "web", "move", ResourceRequest{Node: other}, false)
	_, ban := c.Resource(t.Context(), "web", "ban", ResourceRequest{Node: where}, false)
	_, standby := c.Node(t.Context(), where, "standby", NodeRequest{}, false)
	for _, err := range []error{move, ban, standby} {
		if err == nil || !strings.Contains(err.Error(), "web would be interrupted, and could not start again: the disk of web is mounted for writing on /mnt of "+other) {
			t.Error(err)
		}
	}
}
