package lbcheck

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestChangedVirtualServersAreTried(t *testing.T) {
	type params = map[string]string
	config := func(changes params) *policy.Config {
		all := params{"address": "10.0.0.100", "listen": "tcp:80", "server": "a=10.0.1.1:8080 b=10.0.1.2:8080", "checks": "http path=/health", "app": "x"}
		maps.Copy(all, changes)
		app := policy.NVSet{Pairs: []policy.Pair{{Name: "command", Value: all["app"]}}}
		delete(all, "app")
		var set policy.NVSet
		for name, value := range all {
			set.Pairs = append(set.Pairs, policy.Pair{Name: name, Value: value})
		}
		return &policy.Config{Resources: []policy.Resource{
			{ID: "lb", Kind: policy.Primitive, Class: agents.BuiltIn, Type: state.VirtualServerType, Params: []policy.NVSet{set}},
			{ID: "app", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "process", Params: []policy.NVSet{app}},
		}}
	}
	const typo, apart = "http path=/helth", "http path=/health port=8080"
	for name, c := range map[string]struct {
		changes      params
		stopped, ill bool
		want         string
	}{
		"a wrong path":                    {changes: params{"checks": typo}, want: "refused"},
		"a wrong port on all":             {changes: params{"server": "a=10.0.1.1:8081 b=10.0.1.2:8081"}, want: "refused"},
		"a wrong port on one":             {changes: params{"server": "a=10.0.1.1:8080 b=10.0.1.2:8081"}, want: "warned"},
		"the quorum needs that one":       {changes: params{"server": "a=10.0.1.1:8080 b=10.0.1.2:8081", "quorum": "2"}, want: "refused"},
		"the good one has no weight":      {changes: params{"server": "a=10.0.1.1:8080*0 b=10.0.1.2:8081"}, want: "refused"},
		"a wrong port that no check asks": {changes: params{"checks": apart, "server": "a=10.0.1.1:8081 b=10.0.1.2:8081"}, want: "refused"},
		"the same on one":                 {changes: params{"checks": apart, "server": "a=10.0.1.1:8080 b=10.0.1.2:8081"}, want: "warned"},
		"the same with UDP":               {changes: params{"checks": apart, "server": "a=10.0.1.1:8081", "listen": "udp:53"}, want: "refused"},
		"a wrong sorry server":            {changes: params{"sorry": "10.0.1.3:8081"}, want: "warned"},
		"a good sorry server":             {changes: params{"sorry": "10.0.1.3:8080"}, want: "tried"},
		"a good check":                    {changes: params{"checks": "http path=/health interval=1s"}, want: "tried"},
		"only a weight":                   {changes: params{"server": "b=10.0.1.2:8080*2 a=10.0.1.1:8080"}, want: "tried"},
		"another protocol":                {changes: params{"listen": "udp:80"}, want: "tried"},
		"only the order":                  {changes: params{"server": "b=10.0.1.2:8080 a=10.0.1.1:8080"}},
		"it is stopped":                   {changes: params{"checks": typo}, stopped: true},
		"no server is good as it is":      {changes: params{"checks": typo}, ill: true, want: "warned"},
		"another resource is changed":     {changes: params{"checks": typo, "app": "y"}, want: "refused"},
		"it may be the server":            {changes: params{"checks": typo, "app": "y", "server": "a=10.0.1.9:8080"}, want: "warned"},
		"a wrong port of a clone":         {changes: params{"server": "", "servers": "app", "port": "8081"}, want: "refused"},
	} {
		st := state.New()
		st.Config.Policy = config(nil)
		started := &state.ResourceHistory{Records: map[string]policy.OpRecord{"last_0": {Operation: policy.TaskStart, Status: policy.OpDone}}}
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"lb": started, "app": started}}
		if c.stopped {
			delete(st.Nodes["n1"].History, "lb")
		}
		st.Verdicts = map[string]map[string]state.Verdict{"lb": {"a": {Good: !c.ill}, "b": {Good: !c.ill}}}
		r := precheck.Changes(st, time.Now(), config(nil), config(c.changes))
		AskForChange(r, config(nil), map[string][]string{"n1": {"10.0.1.9:7000"}})
		got, answers := "", make([]precheck.Answer, len(r.Questions["n1"]))
		for i, q := range r.Questions["n1"] {
			for target := range strings.FieldsSeq(q.Params["targets"]) {
				got = "tried"
				checks, _ := check.Parse(q.Params["checks"])
				for _, c := range checks {
					open := c.Port == 8080 || strings.HasSuffix(target, ":8080")
					answers[i].Checks = append(answers[i].Checks, check.Answer{OK: open && !strings.Contains(c.String(), "/helth")})
				}
			}
		}
		r.Take("n1", answers)
		found := r.Findings(nil)
		if len(found) > 0 {
			got = map[finding.Level]string{finding.Warn: "warned", finding.NeedsForce: "refused"}[found[0].Level]
		}
		if got != c.want || len(found) > 1 {
			t.Errorf("%s: %q, want %q: %v", name, got, c.want, found)
		}
	}
}

func TestANewDirectorTriesTheGoodServers(t *testing.T) {
	for name, c := range map[string]struct {
		second, quorum string
		answers        []check.Answer
		refused        bool
	}{
		"none passes":            {"10.0.1.2", "0", []check.Answer{{}, {}}, true},
		"one passes":             {"10.0.1.2", "0", []check.Answer{{}, {OK: true}}, false},
		"two are needed":         {"10.0.1.2", "2", []check.Answer{{}, {OK: true}}, true},
		"there is no quorum now": {"10.0.1.2", "3", []check.Answer{{}, {OK: true}}, false},
		"it gave no answer":      {"10.0.1.2", "0", []check.Answer{}, false},
		"one is on a node":       {"10.0.1.9", "0", []check.Answer{{}, {}}, true},
		"one has a vip":          {"10.0.1.50", "0", nil, false},
	} {
		set := policy.NVSet{Pairs: []policy.Pair{
			{Name: "address", Value: "10.0.0.100"},
			{Name: "listen", Value: "tcp:80"},
			{Name: "checks", Value: "tcp"},
			{Name: "quorum", Value: c.quorum},
			{Name: "server", Value: "a=10.0.1.1 b=" + c.second + " down=10.0.1.3"},
		}}
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "lb", Kind: policy.Primitive, Class: agents.BuiltIn, Type: state.VirtualServerType, Params: []policy.NVSet{set}},
			{ID: "ip", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "vip", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ip", Value: "10.0.1.50"}}}}},
		}}
		st.Verdicts = map[string]map[string]state.Verdict{"lb": {"a": {Good: true}, "b": {Good: true}, "down": {}}}
		r := Arriving(st, time.Now(), map[string][]string{"n1": {"10.0.1.9:7000"}}, "lb", "n2")
		if asked := lists.Filter(r.Round.Questions["n2"], func(q precheck.Question) bool { return q.Kind() == precheck.AskTrial }); (asked != nil) != (c.answers != nil) || asked != nil && asked[0].Params["targets"] != "10.0.1.1:80 "+c.second+":80" {
			t.Fatalf("%s: %+v", name, asked)
		} else if asked != nil {
			r.Round.Take("n2", []precheck.Answer{{Checks: c.answers}})
		}
		if got := r.TooFewPass(); (got != "") != c.refused {
			t.Errorf("%s: %q", name, got)
		}
	}
}
