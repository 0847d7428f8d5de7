package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// measuring has heard of lags from a primary on n1.
type measuring struct{ withPostgres }

func (measuring) Lags(_, primary string) apitypes.Lags {
	return map[string]apitypes.Lags{"n1": {"n2": {}, "n3": {Bytes: 3 << 20, Seconds: 4.2}}}[primary]
}

func TestTheStatusDescribesEachInstance(t *testing.T) {
	f, _, set := withDatabase(t)
	c := serve(t, measuring{withPostgres{f}})
	shows := func(when string, want ...string) {
		t.Helper()
		st, err := c.Status(t.Context())
		if err != nil || len(st.Databases) != 1 {
			t.Fatalf("%s: %+v, %v", when, st, err)
		}
		var got []string
		for _, i := range st.Databases[0].Instances {
			got = append(got, fmt.Sprintf("%s|%s|%s|%s|%v|%s", i.Node, i.Role, i.State, i.Lag, i.CanTakeOver, i.Why))
		}
		for _, line := range want {
			if !slices.Contains(got, line) {
				t.Errorf("%s: no %s among\n%s", when, line, strings.Join(got, "\n"))
			}
		}
	}
	shows("before the agents have spoken", "n1|primary|stalled||false|", "n3|replica|not ready|3 MiB, 4.2 s|false|the replica on n3 is not ready")
	for _, node := range []string{"n1", "n2", "n3"} {
		set(node, "db-serves", "yes")
	}
	shows("healthy", "n1|primary|running||false|", "n2|synchronous replica|streaming|0|true|",
		"n3|replica|streaming|3 MiB, 4.2 s|false|n3 is not the synchronous replica")

	x, err := c.Explain(t.Context(), "db-clone", "")
	if text := fmt.Sprint(x.Nodes); err != nil || !strings.Contains(text, "n3 is not the synchronous replica") || !strings.Contains(text, "n2 has a synchronous replica that can take over") {
		t.Errorf("the explanation: %s, %v", text, err)
	}
	if lags, err := c.Lags(t.Context(), "db"); err != nil || len(lags) != 2 {
		t.Errorf("for other members: %v, %v", lags, err)
	}

	set("n3", "master-db", "800")
	set("n3", "db-detached", "yes")
	shows("with a score that is out of date", "n3|replica|detached|3 MiB, 4.2 s|false|n3 is not the synchronous replica")
	if _, err := c.Node(t.Context(), "n2", "maintenance", NodeRequest{Force: true}, false); err != nil {
		t.Fatal(err)
	}
	shows("in maintenance", "n2|synchronous replica|streaming|0|false|the replica on n2 is in maintenance")
	if _, err := c.Node(t.Context(), "n3", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Fatal(err)
	}
	shows("in standby", "n3||stopped||false|")
}
