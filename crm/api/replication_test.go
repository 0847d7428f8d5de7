package api

import (
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestStatusNamesTheSynchronousReplica(t *testing.T) {
	for _, x := range []struct{ mode, record, want string }{
		{"sync", `{"primary":"n1","may":["n2"]}`, "synchronous replica on n2"},
		{"sync", `{"primary":"n1"}`, "no replica may take over"},
		{"async", `{"primary":"n1","may":["n2"]}`, "asynchronous; may take over: n2"},
		{"sync", `{"primary":"n1","with":["n2/a","n2/b","n3/c"],"whole":true}`, "synchronous replicas on n2, n3 (a commit waits for one of them)"},
		{"sync", `{"primary":"n1","with":["n2/a"]}`, "no replica may take over"},
	} {
		c := &policy.Resource{ID: "db", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "replication", Value: x.mode}}}}}
		if got := readReplication(c, x.record).String(); got != "db: primary on n1, "+x.want {
			t.Errorf("%s, %s: %s", x.mode, x.record, got)
		}
	}
}
