package readiness

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// bed is node n2 of a cluster that runs nothing yet. Its validations give the answers of the table.
type bed struct {
	t         *testing.T
	st        *state.State
	now       time.Time
	scheduler Scheduler
	answers   map[string]precheck.Answer
	asked     map[string]int
	cleared   []string
}

const web = `
group "web" {
  resource "filesystem" "disk" {
    device    = "/dev/vg/www"
    directory = "/srv/www"
  }
  resource "systemd" "nginx" { unit = "nginx.service" }
}
resource "ocf:heartbeat:Dummy" "other" {}`

var masked = precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Lasting: true, Reason: "it is masked"}

func newBed(t *testing.T, told ...fault.Fault) *bed {
	dec, found := config.Decode(config.NewSet(config.Document{Name: "c.hcl", Text: []byte(web)}), config.Options{NoLints: true})
	if found.HasErrors() {
		t.Fatal(found)
	}
	b := &bed{t: t, st: state.New(), now: time.Unix(1_800_000_000, 0), scheduler: Scheduler{Node: "n2"}, answers: map[string]precheck.Answer{}, asked: map[string]int{}}
	b.st.Config.Policy = dec.Policy
	b.st.Nodes["n2"] = &state.Node{Name: "n2", Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{}}
	b.scheduler.Follow(precheck.Posts(b.st, b.now, "n2", nil), told, b.now)
	return b
}

func (b *bed) pass(seconds int) {
	for range seconds {
		b.now = b.now.Add(time.Second)
		for _, post := range b.scheduler.Due(b.st, b.now) {
			b.asked[post.Subject]++
			for _, c := range b.scheduler.Take(post, b.answers[post.Subject], b.st, b.now, time.Millisecond) {
				b.cleared = append(b.cleared, c.Resource+" "+c.Operation)
			}
		}
	}
}

func (b *bed) failStart(resource string, code agents.Code) {
	b.st.Nodes["n2"] = new(*b.st.Nodes["n2"]) // as an entry of the log copies it
	b.st.Nodes["n2"].History[resource] = &state.ResourceHistory{Records: map[string]policy.OpRecord{
		resource + "_last_failure_0": {Operation: policy.TaskStart, RC: int64(code), CallID: 1},
		resource + "_last_0":         {Operation: policy.TaskStop, CallID: 2},
	}}
}

func (b *bed) want(faults ...string) {
	b.t.Helper()
	if got := b.scheduler.Faults().Sentences(); !slices.Equal(got, faults) {
		b.t.Errorf("the faults are %q, not %q", got, faults)
	}
}

func TestAFaultStandsUntilItIsMended(t *testing.T) {
	b := newBed(t)
	b.answers["nginx"] = masked
	b.pass(1)
	b.want() // one answer may be an accident
	b.pass(1)
	b.want("it could not run nginx: it is masked")

	b.failStart("nginx", agents.ErrGeneric)
	b.answers["nginx"] = precheck.Answer{Status: agents.Cancelled}
	b.pass(60)
	b.want("it could not run nginx: it is masked")
	if len(b.cleared) > 0 {
		t.Errorf("cleared while it is masked: %q", b.cleared)
	}

	delete(b.answers, "nginx")
	b.pass(4)
	b.want()
	if b.pass(600); !slices.Equal(b.cleared, []string{"nginx start_0"}) {
		t.Errorf("cleared: %q", b.cleared)
	}
}

func TestWhichAnswersAreFaults(t *testing.T) {
	lacks := func(path string) precheck.Answer {
		return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "no " + path, Paths: []string{path}}
	}
	for name, x := range map[string]struct {
		resource string
		answer   precheck.Answer
		want     finding.Code
	}{
		"a device":                   {"disk", lacks("/dev/vg/www"), fault.CannotStart},
		"a mount point":              {"disk", lacks("/srv/www"), fault.CannotStart},
		"a file of the node":         {"nginx", lacks("/etc/default/nginx"), fault.CannotStart},
		"a file on the group's disk": {"nginx", lacks("/srv/www/bin/nginx"), ""},
		"a unit":                     {"nginx", precheck.Answer{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: "no unit"}, fault.CannotStart},
		"another agent's program":    {"other", lacks("/usr/bin/other"), fault.CannotStart},
		"a passing error":            {"disk", precheck.Answer{Status: agents.Done, Code: agents.ErrGeneric, Reason: "busy"}, ""},
		"a secret, which is known":   {"nginx", precheck.Answer{Missing: []precheck.Secret{{Name: "pw"}}}, ""},
	} {
		b := newBed(t)
		b.answers[x.resource] = x.answer
		b.pass(15)
		if got := b.scheduler.Faults(); len(got) != len(got.Of(x.want).About(x.resource)) || (len(got) == 1) != (x.want != "") {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestTheSchedulerIsCheapAndQuiet(t *testing.T) {
	b := newBed(t)
	if b.pass(600); b.asked["nginx"] != 60 || b.asked["other"] != 10 {
		t.Errorf("asked in ten minutes: %v", b.asked)
	}
	for i := range 20 {
		b.answers["disk"] = precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "error " + strconv.Itoa(i)}
		b.pass(15)
		b.want("it could not run disk: error 0")
	}
	clear(b.asked)
	b.st.Pending = map[string]*state.Operation{"1.0": {Node: "n2", Action: policy.Action{Task: policy.TaskStart}}}
	if b.pass(600); len(b.asked) > 0 {
		t.Errorf("asked during a start: %v", b.asked)
	}
}

func TestACostlyQuestionWaitsAfterAChange(t *testing.T) {
	b := newBed(t)
	b.pass(9)
	b.scheduler.Follow(precheck.Posts(b.st, b.now, "n2", nil), nil, b.now)
	if b.pass(4); b.asked["other"] != 0 || b.asked["nginx"] != 2 {
		t.Errorf("asked just after a change: %v", b.asked)
	}
	if b.pass(1); b.asked["other"] != 1 {
		t.Errorf("asked five seconds after it: %v", b.asked)
	}
}

func TestACauseThatNoTurnSawGivesOneMoreTry(t *testing.T) {
	for code, want := range map[agents.Code]int{agents.ErrInstalled: 1, agents.ErrGeneric: 0} {
		b := newBed(t)
		b.failStart("nginx", code)
		if b.pass(600); len(b.cleared) != want {
			t.Errorf("%s: cleared %q", code, b.cleared)
		}
	}
}

func TestANewDaemonBeginsWithWhatWasTold(t *testing.T) {
	b := newBed(t, fault.Fault{Code: fault.CannotStart, Resource: "other", Text: "no program"})
	b.failStart("other", agents.ErrInstalled)
	b.pass(5)
	b.want("it could not run other: no program")
	b.pass(5)
	if b.want(); len(b.cleared) != 1 {
		t.Errorf("cleared: %q", b.cleared)
	}
}
