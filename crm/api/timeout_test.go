package api

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAClusterKeepsTheDefaultTimeoutThatItHasHad(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	f.must(t, state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{}, Cluster: state.Cluster{FailureTimeoutMS: 3000}}})
	client := serve(t, f)
	for _, step := range []struct {
		body string
		want int64
	}{{"", 3000}, {`fence-test = "24h"`, 3000}, {`failure-timeout = "2s"`, 2000}, {`failure-timeout = "3s"`, 3000}, {"", 2000}} {
		text := "options { fencing-enabled = false }\ncluster \"test\" { " + step.body + " }\n"
		if _, err := client.Commit(t.Context(), Candidate{Base: f.State().Config.Version, Documents: []state.Document{{Name: "a.hcl", Text: text}}}); err != nil {
			t.Fatal(err)
		}
		if got := f.State().Config.Cluster.FailureTimeoutMS; got != step.want {
			t.Errorf("with %q the timeout is %d ms, want %d", step.body, got, step.want)
		}
	}
}
