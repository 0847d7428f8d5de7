package precheck

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Where a resource runs, all that it needs is active. So what that node says of changed parameters
// counts, and others that can not see as much are no hope.
func TestTheWordOfTheNodeThatRunsIt(t *testing.T) {
	ours := agents.Spec{Class: agents.BuiltIn, Type: "filesystem"}
	well := Answer{Status: agents.Done}
	absent := Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "device /dev/vg/data does not exist on this node"}
	typo := Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "device /dev/vg/dta does not exist on this node"}
	xfs := Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "fstype xfs: device /dev/vg/data has the file system ext4", Lasting: true}
	for name, x := range map[string]struct {
		runs, others Answer
		active       bool
		settled      bool
		want         finding.Level
	}{
		"another type than on the disk, which the others do not see": {xfs, absent, true, false, finding.NeedsForce},
		"the same before it has ever run":                            {xfs, absent, false, true, finding.Warn},
		"the same, and another node can run it":                      {xfs, well, true, true, finding.Warn},
		"a mistyped device":                                          {typo, typo, true, true, finding.NeedsForce},
		"a device of a volume group that the change brings as well":  {typo, typo, true, false, finding.Warn},
		"a mistyped device in a new group":                           {typo, typo, false, true, finding.Warn},
	} {
		c := Case{Resource: "fs", Agent: ours, Settled: x.settled, InForce: x.active, Answers: map[string]Answer{"n1": x.runs, "n2": x.others, "n3": x.others}}
		if x.active {
			c.Active = map[string]bool{"n1": true}
		}
		found := Judge([]Case{c})
		if len(found) == 0 || found[0].Level != x.want {
			t.Errorf("%s: %+v, want %s", name, found, x.want)
		}
	}
}

func TestWhereItRuns(t *testing.T) {
	record := func(operation string, rc int64) map[string]*state.ResourceHistory {
		return map[string]*state.ResourceHistory{"db:0": {Records: map[string]policy.OpRecord{
			"db:0_last_0": {Operation: operation, RC: rc, Status: policy.OpDone},
		}}}
	}
	st := state.New()
	for name, history := range map[string]map[string]*state.ResourceHistory{
		"started": record(policy.TaskStart, 0), "promoted": record(policy.TaskMonitor, 8), "found": record(policy.TaskMonitor, 0),
		"stopped": record(policy.TaskStop, 0), "absent": record(policy.TaskMonitor, 7), "failed": record(policy.TaskStart, 1), "never": nil,
	} {
		st.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseMember, History: history}
	}
	st.Nodes["lost"] = &state.Node{Name: "lost", Phase: state.PhaseDown, History: record(policy.TaskStart, 0)}
	config := func(command string) *policy.Config {
		return &policy.Config{Resources: []policy.Resource{{ID: "db", Kind: policy.Primitive, Class: "holdfast", Type: "process", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "command", Value: command}}}}}}}
	}
	r := Changes(st, time.Now(), config("a"), config("b"))
	c := r.Cases["db"]
	if c == nil || !c.Settled || len(c.Active) != 3 || !c.Active["started"] || !c.Active["promoted"] || !c.Active["found"] {
		t.Errorf("%+v", c)
	}
}

func TestABrokenDeviceDoesNotReplaceAWorkingOne(t *testing.T) {
	device := func(name string) string { return `fence "fence_x" "` + name + `" { targets = ["n1"] }` + "\n" }
	st := state.New()
	st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
	st.Config.Policy = read(t, device("old"))
	const unfencing = `fence "scsi" "disks" { targets = ["n1"] }` // all that runs would stop for it
	for text, want := range map[string]finding.Level{device("new"): finding.NeedsForce, device("old") + device("new"): finding.Warn, device("old") + unfencing: finding.NeedsForce} {
		round := Changes(st, time.Now(), st.Config.Policy, read(t, text))
		round.Take("n1", []Answer{{Status: agents.Done, Code: agents.ErrGeneric, Reason: "nobody answers"}})
		if found := round.Findings(nil); len(found) != 1 || found[0].Level != want {
			t.Errorf("%s: %+v", text, found)
		}
	}
}

// pgsql has defaults that exist nowhere, and its data only on the node that runs it.
func TestAnUnrelatedPathExcusesNoChangeOfWhatRuns(t *testing.T) {
	for _, code := range []agents.Code{agents.ErrArgs, agents.ErrPermission, agents.ErrInstalled, agents.ErrConfigured} {
		a := Answer{Status: agents.Done, Code: code, Reason: "no such user", Absent: "/var/lib/pgsql/tmp"}
		for want, active := range map[finding.Level]map[string]bool{finding.NeedsForce: {"n1": true}, finding.Warn: nil} {
			c := Case{Resource: "pg", Agent: agents.Spec{Class: "ocf", Type: "pgsql"}, Settled: true, Active: active, Answers: map[string]Answer{"n1": a, "n2": a}}
			if found := Judge([]Case{c}); len(found) == 0 || found[0].Level != want {
				t.Errorf("%s, active on %v: %+v", code, active, found)
			}
		}
	}
}
