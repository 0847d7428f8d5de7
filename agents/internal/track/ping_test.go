package track

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/contract"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func pingRequest(t *testing.T, name string, pairs ...string) agents.Request {
	if os.Geteuid() != 0 {
		testenv.Missing(t, "pings need root")
	}
	req := request(name, append([]string{"host_list", "127.0.0.1 127.0.0.2", "name", name}, pairs...)...)
	req.Agent.Type = pingType
	return req
}

func TestPingKeepsTheContract(t *testing.T) {
	a, made := joined(t, t.TempDir(), newCluster()), 0
	bad := func(name, value string) contract.Bad {
		return contract.Bad{Names: name, Params: map[string]string{name: value}}
	}
	contract.Test(t, contract.Subject{
		Agent: a,
		New: func(t *testing.T) agents.Request {
			made++
			return pingRequest(t, fmt.Sprint("net", made))
		},
		Break: func(t *testing.T, req agents.Request) {
			if err := os.Remove(string(a.recordOf(req))); err != nil {
				t.Fatal(err)
			}
		},
		Bad: []contract.Bad{
			bad("host_list", ""), bad("host_list", "10.0.0.1,10.0.0.2"), bad("multiplier", "x"), bad("attempts", "0"), bad("dampen", "soon"),
			bad("failure_score", "3"), bad("options", "-I eth0"), bad("name", "#uname"), bad("interval", "1ms"), bad("timeout", "0"),
		},
	})
}

func TestPingCountsTheHostsThatAnswer(t *testing.T) {
	c := newCluster()
	a, req := joined(t, t.TempDir(), c), pingRequest(t, "net", "name", "", "multiplier", "100", "dampen", "0", "use_fping", "0")
	must(t, a, req, agents.Start, "ok")
	c.expect(t, "pingd=200")
	must(t, a, req, agents.Stop, "ok")
	c.expect(t, "pingd=")

	p := pings{hosts: make([]check.Check, 2), multiplier: 1}
	if got := p.judge(verdict{Result: "0", Why: "no answer"}).Code; got != agents.Degraded {
		t.Errorf("without any answer: %v", got)
	}
	if p.failure = 2; p.judge(verdict{Result: "1"}).Code != agents.ErrGeneric || p.judge(verdict{Result: "2"}).Code != agents.OK {
		t.Error("failure_score is not the least score that passes")
	}
}

func TestADampenedResultWaits(t *testing.T) {
	c, began := newCluster(), time.Now()
	p := &publisher{cluster: c, name: "pingd", dampen: 5 * time.Second}
	for _, step := range []struct {
		second               time.Duration
		result, force, waits string
	}{
		{0, "1", "1", ""},                     // the first one counts at once
		{1, "0", "1", "0"}, {5, "1", "1", ""}, // a short loss
		{6, "0", "1", "0"}, {10, "0", "1", "0"}, {11, "0", "0", ""},
	} {
		if err := p.write(t.Context(), step.result, began.Add(step.second*time.Second)); err != nil {
			t.Fatal(err)
		}
		if force, waits := c.Attribute("", "pingd"), c.Attribute("", waiting("pingd")); force != step.force || waits != step.waits {
			t.Errorf("%+v: %q is in force, and %q waits", step, force, waits)
		}
	}
}
