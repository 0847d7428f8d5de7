package api

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// withDisks also has the agent filesystem.
type withDisks struct{ *fakeDaemon }

func (w withDisks) Agents() AgentSource { return w }

func (w withDisks) AgentNames(ctx context.Context) []string {
	return append(w.fakeDaemon.AgentNames(ctx), "holdfast:filesystem")
}

func (w withDisks) AgentMetadata(ctx context.Context, spec agents.Spec) (*agents.Metadata, error) {
	if spec.Type == "filesystem" {
		return &agents.Metadata{Name: spec.Type, Parameters: []agents.Parameter{{Name: "device"}, {Name: "directory"}}}, nil
	}
	return w.fakeDaemon.AgentMetadata(ctx, spec)
}

// healthCodes are those of the findings, with a mark on the critical ones. The laboratory's own one is left out.
func healthCodes(t *testing.T, c *Client) string {
	t.Helper()
	var codes []string
	for _, f := range must(c.Status(t.Context())).Findings {
		if f.Code != lint.FencingDisabled && f.Code != health.TakeoverByHand {
			codes = append(codes, string(f.Code)+map[bool]string{true: "!"}[f.Critical])
		}
	}
	return strings.Join(codes, " ")
}

func TestADangerStaysInTheStatusUntilItIsMended(t *testing.T) {
	const (
		head    = "options { fencing-enabled = false }\ndefaults \"resource\" { resource-stickiness = 100 }\n"
		disk    = "resource \"filesystem\" \"disk\" {\ndevice = \"/dev/vg/www\"\ndirectory = \"/srv/www\"\n}\n"
		address = "resource \"vip\" \"ip\" { ip = \"192.0.2.9/24\" }\n"
		server  = "resource \"process\" \"web\" { command = \"/bin/true\" }\n"
		inside  = "resource \"process\" \"job\" { command = \"/srv/www/job\" }\n"
	)
	group := func(members ...string) string { return "group \"g\" {\n" + strings.Join(members, "") + "}\n" }
	whole := group(disk, address, server, inside)
	for code, x := range map[finding.Code]struct{ text, moved, meant string }{
		lint.MountRemoved:  {disk + group(address, server), "g", "disk"},
		lint.UntiedAddress: {address + group(disk, server), "ip", "ip"},
		lint.PathOnMount:   {group(disk, address, server) + strings.Replace(inside, `"job"`, `"new"`, 1) + "colocation \"near\" {\nresource = new\nwith = g\nscore = 5\n}\n", "new", ""},
	} {
		f := newFakeDaemon(t, "n1", "n2", "n3")
		c := serve(t, withDisks{f})
		step := func(what, text, want string) {
			t.Helper()
			next := document(head + text)
			next.Base, next.Force = f.State().Config.Version, true
			must(c.Commit(t.Context(), next))
			if got := healthCodes(t, c); got != want {
				t.Errorf("%s, %s: the findings are %q, not %q", code, what, got, want)
			}
		}
		step("at first", whole, "")
		step("untied", x.text, string(code))
		step("after another change", x.text+"# later\n", string(code))

		to := map[bool]string{true: "n2", false: "n1"}[f.mustPlace(t, "web") == "n1"]
		_, err := c.Resource(t.Context(), x.moved, "move", ResourceRequest{Node: to}, false)
		if refusal, _ := errors.AsType[*Error](err); refusal == nil || refusal.Code != code {
			t.Errorf("%s: the move: %v", code, err)
		}
		must(c.Resource(t.Context(), x.moved, "move", ResourceRequest{Node: to, Force: true}, false))
		if got := healthCodes(t, c); got != string(code)+"!" {
			t.Errorf("%s: after a forced move the findings are %q", code, got)
		}
		step("mended", whole, "")
		if x.meant != "" {
			step("meant", x.text+"colocation \"free\" {\nresource = g\nwith = "+x.meant+"\nscore = 0\n}\n", "")
		}
	}
}

func TestAServiceThatIsStoppedByHandIsAWarning(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	must(c.Resource(t.Context(), "web", "stop", ResourceRequest{}, false))
	if got := healthCodes(t, c); got != string(health.StoppedByHand) {
		t.Errorf("stopped by hand: %q", got)
	}
	written := document(strings.Replace(lab, `"web" {`, `"web" {`+"\nmeta { target-role = \"Stopped\" }", 1))
	written.Base = f.State().Config.Version
	must(c.Commit(t.Context(), written))
	if got := healthCodes(t, c); got != "" {
		t.Errorf("stopped by the configuration: %q", got)
	}
}
