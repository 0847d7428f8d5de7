package precheck

import (
	"fmt"
	"io/fs"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Only n1 has secrets.
func TestEveryMemberIsAskedForWhatAlertsNeed(t *testing.T) {
	chat := config.Alert{Name: "chat", Kind: "webhook", URL: "secret:url"}
	off := chat
	off.Meta = map[string]string{"enabled": "false"}
	for _, c := range []struct {
		before, after config.Alert
		want          string
	}{
		{after: chat, want: `[n2: the alert chat cannot be sent while that node is the DC: no secret "url": run 'crm secret set url']`},
		{chat, chat, "[]"},
		{after: off, want: "[]"},
		{after: config.Alert{Name: "log", Kind: "script", Path: "/bin/true"}, want: "[]"},
		{after: config.Alert{Name: "log", Kind: "script", Path: "/no/such"}, want: "[n1, n2: the alert log cannot be sent while that node is the DC: /no/such is missing or not executable]"},
	} {
		st := state.New()
		for _, node := range []string{"n1", "n2"} {
			st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
		}
		r := Changes(st, time.Now(), &policy.Config{}, &policy.Config{})
		r.AskForAlerts(func() []config.Alert { return []config.Alert{c.before} }, []config.Alert{c.after})
		for node, questions := range r.Questions {
			secret := func(string) (string, error) { return "x", map[string]error{"n2": fs.ErrNotExist}[node] }
			r.Take(node, Machine{Secret: secret, Secrets: "/s"}.Answer(t.Context(), questions))
		}
		if got := fmt.Sprint(r.Findings(nil).Texts()); got != c.want {
			t.Errorf("%+v: got %s, want %s", c.after, got, c.want)
		}
	}
}
