package api

import (
	"context"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// doubting is a daemon whose directors cannot tell whether they are the first.
type doubting struct{ balancing }

func (doubting) Directed(context.Context, string, string, uint64) (*balance.Status, error) {
	return &balance.Status{Takeover: &balance.Takeover{}, Servers: []balance.ServerStatus{{Uncounted: true}}}, nil
}

func TestOnlyALaterDirectorDoubtsItsCount(t *testing.T) {
	for _, event := range []string{"nothing", "another port", "a standby", "a new name"} {
		t.Run(event, func(t *testing.T) {
			f, _, text := withBalancer(t, twoServers+"\nreturn = \"route\"")
			c, ctx, name := serve(t, doubting{balancing{f}}), t.Context(), "lb"
			switch event {
			case "another port":
				name = "next"
				text += strings.NewReplacer(`"lb"`, `"next"`, "tcp:80", "tcp:81").Replace(text[strings.Index(text, `resource "virtual_server"`):])
			case "a standby":
				if _, err := c.Node(ctx, f.mustPlace(t, "lb"), "standby", NodeRequest{}, false); err != nil {
					t.Fatal(err)
				}
			case "a new name":
				name, text = "next", strings.Replace(text, `"lb"`, `"next"`, 1)
			}
			next := document(text)
			next.Base = f.State().Config.Version
			if _, err := c.Commit(ctx, next); err != nil {
				t.Fatal(err)
			}
			all, err := c.VirtualServers(ctx, name)
			doubts := event == "a standby" || event == "a new name"
			if err != nil || !all[0].Counted || (all[0].Takeover != nil) != doubts || all[0].Servers[0].Uncounted != doubts {
				t.Errorf("%+v, %v", all, err)
			}
		})
	}
}

func TestDrainsLastUntilADeletedVirtualServerHasStopped(t *testing.T) {
	f, c, text := withBalancer(t, twoServers, "a")
	ctx := t.Context()
	f.must(t, state.Command{SetCluster: &state.SetCluster{Maintenance: new(true)}})
	next := document(text[:strings.Index(text, `resource "virtual_server"`)])
	next.Base, next.Force = f.State().Config.Version, true
	if _, err := c.Commit(ctx, next); err != nil {
		t.Fatal(err)
	}
	if _, err := c.SetServer(ctx, "lb", "b", "weight", ServerRequest{Weight: new(2)}); err != nil {
		t.Error(err)
	}
	if all, err := c.VirtualServers(ctx, "lb"); err != nil || len(all[0].Settings) != 2 {
		t.Errorf("%+v, %v", all, err)
	}
	f.must(t, state.Command{SetCluster: &state.SetCluster{Maintenance: new(false)}})
	if left := f.State().Settings.Servers; len(left) > 0 {
		t.Errorf("after its stop there are the settings %v", left)
	}
}

func TestADirectorWithoutItsDaemonIsNotStopped(t *testing.T) {
	for event, silent := range map[string]string{"lost": "not been fenced", "left": "left the virtual server running", "back": "did not answer", "booted": ""} {
		t.Run(event, func(t *testing.T) {
			f, c, _ := withBalancer(t, twoServers)
			node := f.mustPlace(t, "lb")
			boot := f.State().Nodes[node].Boot
			f.frozen = true
			if event == "lost" {
				f.must(t, state.Command{Lost: &state.Lost{Node: node, Boot: boot}})
			} else {
				f.must(t, state.Command{Leave: &state.Leave{Node: node}})
				f.must(t, state.Command{Left: &state.Left{Node: node, Boot: boot, Kept: []state.Kept{{Resource: "lb"}}}})
			}
			switch event {
			case "back":
				f.must(t, state.Command{Join: &state.Join{Node: node, Boot: boot, Incarnation: 2, Remember: true}})
			case "booted":
				f.must(t, state.Command{Join: &state.Join{Node: node, Boot: boot + 1, Incarnation: 2, Remember: true}})
				node = ""
			}
			all, err := c.VirtualServers(t.Context(), "lb")
			if err != nil || all[0].Director != node || all[0].Counted || !strings.Contains(all[0].Silent, silent) {
				t.Errorf("%+v, %v", all, err)
			}
		})
	}
}

func TestANewNameResetsConnections(t *testing.T) {
	_, c, text := withBalancer(t, twoServers)
	plan, err := c.Plan(t.Context(), document(strings.Replace(text, `"lb"`, `"next"`, 1)))
	if err != nil || !strings.Contains(strings.Join(plan.Resets, ""), "lb stops and next starts") {
		t.Errorf("%+v, %v", plan, err)
	}
}

func TestADrainOfAnotherResourceNamesItsVirtualServers(t *testing.T) {
	_, c, _ := withBalancer(t, twoServers+"\nwith = [front]\n}\nresource \"process\" \"front\" {\ncommand = \"/bin/front\"")
	if _, err := c.SetServer(t.Context(), "front", "a", "drain", ServerRequest{}); err == nil || !strings.HasSuffix(err.Error(), "uses this server: lb") {
		t.Error(err)
	}
}
