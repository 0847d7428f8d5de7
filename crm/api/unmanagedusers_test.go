package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

// withFilesystem is a daemon that has that agent too, with the parameters of any fake one.
type withFilesystem struct{ *fakeDaemon }

func (f withFilesystem) Agents() AgentSource { return f }

func (f withFilesystem) AgentNames(ctx context.Context) []string {
	return append(f.fakeDaemon.AgentNames(ctx), "holdfast:filesystem")
}

const stacked = `
options { fencing-enabled = false }
resource "filesystem" "fs" { command = "any" }
resource "process" "db" {
  command = "/bin/db"
  with    = [fs]
  after   = [fs]
}
resource "process" "app" {
  command = "/bin/app"
  with    = [db]
  after   = [db]
  # META
}
resource "filesystem" "spare" { command = "other" }
`

func TestNoDiskIsUnmountedUnderWhatIsLeftAlone(t *testing.T) {
	for _, how := range []string{"maintenance", "unmanage", "meta { is-managed = false }"} {
		f, text := newFakeDaemon(t, "n1"), stacked
		c := serve(t, withFilesystem{f})
		commit := func(text string) error { return commitText(t, f, c, text) }
		try := func(name, verb string, req ResourceRequest) error {
			_, err := c.Resource(t.Context(), name, verb, req, false)
			return err
		}
		err := commit(text)
		if err == nil && strings.HasPrefix(how, "meta") {
			text = strings.Replace(text, "# META", how, 1)
			err = commit(text)
		} else if err == nil {
			err = try("app", how, ResourceRequest{})
		}
		if err != nil {
			t.Fatal(err)
		}
		for what, err := range map[string]error{
			"stop":    try("fs", "stop", ResourceRequest{}),
			"restart": try("fs", "restart", ResourceRequest{}),
			"rename":  commit(strings.ReplaceAll(text, "fs", "disk")),
			"change":  commit(strings.ReplaceAll(text, `"any"`, `"new"`)),
		} {
			wantWords(t, how+", "+what, fmt.Sprint(err), "fs stops on n1, but the dependent resource app", "kills its processes", "-F")
		}
		dry, err := c.Resource(t.Context(), "db", "restart", ResourceRequest{}, true)
		if err != nil {
			t.Fatal(err)
		}
		wantWords(t, how+", the plan", fmt.Sprint(dry.Plan.Doubts), "db stops on n1, but the dependent resource app", "neither stopped nor restarted")
		if unrelated, forced := try("spare", "stop", ResourceRequest{}), try("fs", "stop", ResourceRequest{Force: true}); unrelated != nil || forced != nil {
			t.Error(how, unrelated, forced)
		}
	}
}

func TestNothingStopsForAChangeThatHasToWait(t *testing.T) {
	const text = `options { fencing-enabled = false }
group "g" {
  resource "process" "disk" { command = "/bin/old" }
  resource "process" "db" { command = "/bin/db" }
  resource "process" "proxy" { command = "/bin/proxy" }
  resource "process" "address" { command = "/bin/address" }
}`
	f := newFakeDaemon(t, "n1", "n2")
	c := serve(t, f)
	if err := commitText(t, f, c, text); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Resource(t.Context(), "db", "maintenance", ResourceRequest{}, false); err != nil {
		t.Fatal(err)
	}
	_, standby := c.Node(t.Context(), f.on(t, "db"), "standby", NodeRequest{}, false)
	for what, err := range map[string]error{
		"standby": standby,
		"change":  commitText(t, f, c, strings.Replace(text, "old", "new", 1)),
		"rename":  commitText(t, f, c, strings.Replace(text, "disk", "fs", 1)),
	} {
		wantWords(t, what, fmt.Sprint(err), "would stop, and not start again while db is unmanaged")
	}
	if err := commitText(t, f, c, strings.Replace(text, "proxy", "front", 1)); err != nil {
		t.Error("a change behind it:", err)
	}
	if _, err := c.Resource(t.Context(), "address", "stop", ResourceRequest{}, false); err != nil {
		t.Error("a stop that is meant:", err)
	}
}

func TestTheRenameOfAllMembersWaitsForTheirGroup(t *testing.T) {
	const text = `options { fencing-enabled = false }
group "g" {
  resource "process" "old_db" { command = "/bin/db" }
  resource "process" "old_app" { command = "/bin/app" }
}`
	for begin, end := range map[string]string{"maintenance": "maintenance", "unmanage": "manage"} {
		f := newFakeDaemon(t, "n1")
		c := serve(t, f)
		runs := func(name string) bool { return len(f.State().Instances(name)) > 0 }
		if err := commitText(t, f, c, text); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Resource(t.Context(), "g", begin, ResourceRequest{}, false); err != nil {
			t.Fatal(err)
		}
		if err := commitText(t, f, c, strings.ReplaceAll(text, "old_", "new_")); err != nil || !runs("old_app") || runs("new_db") {
			t.Fatal(begin, "has not held the change back:", err)
		}
		if _, err := c.Resource(t.Context(), "g", end, ResourceRequest{Off: end == begin}, false); err != nil || runs("old_db") || !runs("new_app") {
			t.Error("the change has not followed the end of", begin, err)
		}
	}
}

func commitText(t *testing.T, f *fakeDaemon, c *Client, text string) error {
	next := document(text)
	next.Base = f.State().Config.Version
	_, err := c.Commit(t.Context(), next)
	return err
}
