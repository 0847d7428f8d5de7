package api

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestRecoveringByHand(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	all := RecoverRequest{Off: []string{"n2", "n3"}}
	if _, err := c.Recover(t.Context(), all, true); kindOf(err) != NotApplicable {
		t.Errorf("with a majority: %v", err)
	}
	f.quorum, f.heard = false, time.Now()
	r, err := c.Recover(t.Context(), RecoverRequest{}, true)
	if err != nil || len(r.Others) != 2 || r.Others[0].Lost(r) != 2 || r.Done {
		t.Fatalf("the account is %+v, %v", r, err)
	}
	if _, err := c.Recover(t.Context(), all, false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "may be on") {
		t.Errorf("while the others are heard: %v", err)
	}
	f.heard = time.Now().Add(-time.Minute)
	if _, err := c.Recover(t.Context(), RecoverRequest{Off: []string{"n2"}}, false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "n3 was not confirmed as off") {
		t.Errorf("without a word about n3: %v", err)
	}
	if f.State().Nodes["n2"].Phase != state.PhaseMember {
		t.Fatal("a refused recovery has changed something")
	}
	if r, err = c.Recover(t.Context(), all, false); err != nil || !r.Done || f.State().Nodes["n3"].Phase != state.PhaseDown {
		t.Errorf("got %+v, %v", r, err)
	}
}

// A member that has removed this node sends it no heartbeats, so it seems to be off for as long
// as nobody asks it.
func TestAMachineThatAnswersIsOn(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	f.quorum, f.heard = false, time.Now().Add(-time.Hour)
	f.answers = map[string]string{"n3": "it answers at 10.0.0.3:7744, and refuses this node's certificate"}
	all := RecoverRequest{Off: []string{"n2", "n3"}}
	for _, dry := range []bool{true, false} {
		if _, err := c.Recover(t.Context(), all, dry); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "n3 is on: it answers at 10.0.0.3:7744") {
			t.Errorf("dry run %v: %v", dry, err)
		}
	}
	f.alone = AloneRemoved
	if _, err := c.Recover(t.Context(), all, false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "crm cluster leave -F") {
		t.Errorf("on a node that was removed: %v", err)
	}
	word := NodeRequest{Typed: "n3", Forced: 1, AcceptLoss: true}
	if _, err := c.Node(t.Context(), "n3", "confirm-off", word, false); kindOf(err) != Unsafe || !strings.Contains(err.Error(), "n3 is on") {
		t.Errorf("one of two: %v", err)
	}
	if f.quorum || f.State().Nodes["n3"].Phase != state.PhaseMember {
		t.Error("a refused word has changed something")
	}
}

func TestABackupIsRestoredAsItWas(t *testing.T) {
	f, c := withLab(t, "n1")
	b, err := c.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Commit(t.Context(), Candidate{Base: 1, Documents: document("options {}").Documents}); err != nil {
		t.Fatal(err)
	}
	dry, err := c.Restore(t.Context(), b, true)
	if err != nil || len(dry.Plan.Changes) == 0 || f.State().Config.Version != 2 {
		t.Fatalf("the plan is %+v, %v", dry, err)
	}
	if _, err := c.Restore(t.Context(), b, false); err != nil {
		t.Fatal(err)
	}
	if got := f.State().Config; got.Version != 3 || !strings.Contains(got.Documents[0].Text, "web") {
		t.Errorf("in force is %+v", got)
	}

	for what, spoil := range map[string]func(*Backup){
		"damaged":              func(b *Backup) { b.Content = bytes.Replace(b.Content, []byte("web"), []byte("wob"), 1) },
		"newer":                func(b *Backup) { b.Format++ },
		"not a cluster backup": func(b *Backup) { b.Format = 0 },
	} {
		bad := *b
		spoil(&bad)
		if _, err := c.Restore(t.Context(), &bad, false); kindOf(err) != BadRequest || !strings.Contains(err.Error(), what) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

// Every display says what a removed node's operator has to do, and nothing of the state that
// this node remembers.
func TestARemovedNodeSaysSo(t *testing.T) {
	f, c := withLab(t, "n1", "n2", "n3")
	f.quorum, f.alone = false, AloneRemoved
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := "this node was removed from the cluster: run 'crm cluster leave -F', then join again"
	if got := st.Simple(); got != "CLUSTER CRITICAL: "+want {
		t.Error(got)
	}
	if len(st.Warnings) != 1 || st.Warnings[0] != want {
		t.Errorf("the warnings are %q", st.Warnings)
	}
}
