package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
)

const bundled = `
options { fencing-enabled = false }
resource "process" "web" { command = "/bin/true" }
bundle "b1" {
  podman { image = "x" }
}
`

// TestABundleOfAnEarlierVersionStaysOpen: what an earlier program took can be changed,
// backed up and restored. What was not there is refused.
func TestABundleOfAnEarlierVersionStaysOpen(t *testing.T) {
	f := newFakeDaemon(t, "n1")
	f.frozen = true
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(bundled)); kindOf(err) != Invalid || !strings.Contains(err.Error(), "does not have bundles") {
		t.Fatalf("a new bundle: %v", err)
	}

	// As the log of such a program has it.
	docs := document(bundled).Documents
	dec, found := config.Decode(apitypes.SetOf(docs), config.Options{NoLints: true})
	if found.HasErrors() {
		t.Fatal(found)
	}
	f.must(t, state.Command{By: "root@n1", SetConfig: &state.SetConfig{Documents: docs, Policy: dec.Policy}})

	backup, err := c.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	change := document(bundled + "resource \"process\" \"db\" { command = \"/bin/true\" }\n")
	change.Base = 1
	if _, err := c.Commit(t.Context(), change); err != nil {
		t.Errorf("another change beside it: %v", err)
	}
	if _, err := serve(t, newFakeDaemon(t, "n1")).Restore(t.Context(), backup, false); err != nil {
		t.Errorf("its backup in a new cluster: %v", err)
	}
}

const threeNodes = `
options { fencing-enabled = false }
resource "ocf:heartbeat:Dummy" "alone" {
  command = secret("db")
  op "monitor" { interval = "10s" }
}
group "g" {
  resource "process" "first" { command = "/bin/true" }
  resource "ocf:heartbeat:Dummy" "second" { command = "/srv/data" }
}
location "not-there" {
  resource = g
  node     = n3
  score    = -INFINITY
}
`

// TestTheNodesAreAsked: what is wrong everywhere, or lacks everywhere, refuses a change and
// says where it is written; what some nodes lack, or what other resources may explain,
// is a warning; silence is told and holds up nothing.
func TestTheNodesAreAsked(t *testing.T) {
	lacks := precheck.Answer{Missing: []precheck.Secret{{Parameter: "command", Name: "db", Path: "/var/lib/holdfast/secrets/db"}}}
	no := precheck.Answer{Status: agents.Done, Code: agents.ErrConfigured, Reason: `Missing resource parameter "tid"!`}
	away := precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "no data in /srv", Absent: "/srv/data"}
	for name, x := range map[string]struct {
		answers map[string]precheck.Answer // by "node resource", and "resource" on all nodes
		silent  map[string]error
		force   bool
		errors  string
		warns   string
	}{
		"all is well": {},
		"a secret on no node": {
			answers: map[string]precheck.Answer{"alone": lacks},
			errors:  `c.hcl:4 n1, n2, n3: no secret "db": run 'crm secret set db' (-F overrides this)`,
		},
		"forced": {
			answers: map[string]precheck.Answer{"alone": lacks}, force: true,
			warns: `c.hcl:4 n1, n2, n3: no secret "db": run 'crm secret set db'`,
		},
		"a secret on one of three": {
			answers: map[string]precheck.Answer{"n1 alone": lacks, "n3 alone": lacks},
			warns:   `c.hcl:4 n1, n3: no secret "db": run 'crm secret set db'`,
		},
		"not configured, and nothing explains it": {
			answers: map[string]precheck.Answer{"alone": no},
			errors:  `c.hcl:3 n1, n2, n3: Missing resource parameter "tid"! (-F overrides this)`,
		},
		"not configured, after another resource": {
			answers: map[string]precheck.Answer{"second": no},
			warns:   `c.hcl:9 n1, n2: Missing resource parameter "tid"! (while its dependencies are not active there)`,
		},
		"a unit that no node has, after a file system": {
			answers: map[string]precheck.Answer{"second": {Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: "unit ngnix.service is not installed on this node"}},
			errors:  `c.hcl:9 n1, n2: unit ngnix.service is not installed on this node (-F overrides this)`,
		},
		"a unit that starts at boot as well": {
			answers: map[string]precheck.Answer{"n1 second": {Status: agents.Done, Reason: "nginx.service is started at boot (enabled), outside the cluster"}},
			warns:   `c.hcl:9 n1: nginx.service is started at boot (enabled), outside the cluster`,
		},
		"a file system that is not mounted": {
			answers: map[string]precheck.Answer{"second": away},
			warns:   `c.hcl:9 n1, n2: no data in /srv (/srv/data does not exist there now)`,
		},
		"our own agent says that it is wrong": {
			answers: map[string]precheck.Answer{"n1 first": {Status: agents.Done, Code: agents.ErrConfigured, Reason: "parameter command: no"}}, force: true,
			errors: `c.hcl:8 n1: parameter command: no`,
		},
		"a node that hangs": {
			answers: map[string]precheck.Answer{"n1 alone": lacks, "n2 alone": lacks},
			silent:  map[string]error{"n3": context.DeadlineExceeded},
			warns: `n3: could not check whether the node can run alone: it did not answer in time
c.hcl:4 n1, n2: no secret "db": run 'crm secret set db'`,
		},
		"an older node": {
			silent: map[string]error{"n3": apitypes.Errorf(NoSuch, "there is no POST /v1/check in this API")},
			warns:  "n3: could not check whether the node can run alone: it runs an older version that does not support this query",
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFakeDaemon(t, "n1", "n2", "n3")
			f.says = func(node string, q precheck.Question) (precheck.Answer, error) {
				if err := x.silent[node]; err != nil {
					return precheck.Answer{}, err
				}
				if a, ok := x.answers[q.Resource]; ok {
					return a, nil
				}
				return x.answers[node+" "+q.Resource], nil
			}
			c := serve(t, f)
			cand := document(threeNodes)
			cand.Force = x.force
			v, err := c.Validate(t.Context(), cand)
			if err != nil {
				t.Fatal(err)
			}
			if got := said(v.Diagnostics.Errors()); got != x.errors {
				t.Errorf("errors:\n%s\nwant:\n%s", got, x.errors)
			}
			if got := said(v.Diagnostics.Warnings()); got != x.warns {
				t.Errorf("warnings:\n%s\nwant:\n%s", got, x.warns)
			}
			if _, err := c.Commit(t.Context(), cand); (kindOf(err) == Invalid) != (x.errors != "") {
				t.Errorf("the commit: %v", err)
			}
		})
	}
}

// said is what the nodes had to say.
func said(found config.Diagnostics) string {
	var out []string
	for _, d := range found {
		if precheck.FromNodes(d) {
			out = append(out, strings.TrimPrefix(d.Pos().String()+" "+d.Text, " "))
		}
	}
	return strings.Join(out, "\n")
}

// TestOnlyWhatChangesIsAsked, of the nodes that may run it, and once for a plan and its
// commit.
func TestOnlyWhatChangesIsAsked(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	apply := func(text string) []string {
		t.Helper()
		f.asked = nil
		cand := document(text)
		cand.Base = f.State().Config.Version
		if _, err := c.Plan(t.Context(), cand); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Commit(t.Context(), cand); err != nil {
			t.Fatal(err)
		}
		slices.Sort(f.asked)
		return f.asked
	}
	if got, want := apply(threeNodes), []string{"n1 alone", "n1 first", "n1 second", "n2 alone", "n2 first", "n2 second", "n3 alone"}; !slices.Equal(got, want) {
		t.Errorf("asked %q, want %q", got, want)
	}
	if got, want := apply(strings.Replace(threeNodes, `"/srv/data"`, `"y"`, 1)), []string{"n1 second", "n2 second"}; !slices.Equal(got, want) {
		t.Errorf("after a change: asked %q, want %q", got, want)
	}
	if got, want := apply(strings.Replace(strings.Replace(threeNodes, `"/srv/data"`, `"y"`, 1), "-INFINITY", "100", 1)), []string{"n3 first", "n3 first", "n3 second", "n3 second"}; !slices.Equal(got, want) {
		t.Errorf("a new place, and a move there: asked %q, want %q", got, want)
	}
}

// TestAnAgentOfAnotherNode: what this node lacks may be where it is needed, and is checked
// by what that node says of it.
func TestAnAgentOfAnotherNode(t *testing.T) {
	c := serve(t, newFakeDaemon(t, "n1", "n2", "n3"))
	for text, want := range map[string]string{
		`resource "ocf:heartbeat:OnN2" "a" { port = 1 }`:    "",
		`resource "ocf:heartbeat:OnN2" "a" { prot = 1 }`:    `has no parameter "prot". Did you mean "port"?`,
		`resource "ocf:heartbeat:Nowhere" "a" { port = 1 }`: `there is no agent "ocf:heartbeat:Nowhere"`,
	} {
		v, err := c.Validate(t.Context(), document(text))
		if err != nil || v.OK != (want == "") || !strings.Contains(v.Diagnostics.String(), want) {
			t.Errorf("%s: %v, %+v", text, err, v)
		}
	}
}

// TestWhatRunsIsNotRiskedForATypo: a change of a resource that is in force is refused when all
// that answer lack what it names, also when another node is silent. A new place for it
// is only warned of: the others go on as they are.
func TestWhatRunsIsNotRiskedForATypo(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	c := serve(t, f)
	if _, err := c.Commit(t.Context(), document(threeNodes)); err != nil {
		t.Fatal(err)
	}
	f.says = func(node string, _ precheck.Question) (precheck.Answer, error) {
		if node == "n2" {
			return precheck.Answer{}, context.DeadlineExceeded
		}
		return precheck.Answer{Status: agents.Done, Code: agents.ErrInstalled, Reason: "user wbe does not exist", Lasting: true}, nil
	}
	for change, refused := range map[string]bool{
		strings.Replace(threeNodes, `"process" "first" { command = "/bin/true"`, `"process" "first" { command = "/bin/false"`, 1): true,
		strings.Replace(threeNodes, "-INFINITY", "100", 1):                                                                        false,
	} {
		cand := document(change)
		cand.Base = f.State().Config.Version
		v, err := c.Validate(t.Context(), cand)
		if err != nil || v.OK == refused || !strings.Contains(v.Diagnostics.String(), "user wbe does not exist") {
			t.Errorf("refused %v, want %v: %v\n%s", err == nil && !v.OK, refused, err, v.Diagnostics)
		}
	}
}

// TestANodesOwnAddressIsNoResource, also when only the address of a resource that runs
// changes: a stop would cut the node off, and it would be fenced for that.
func TestANodesOwnAddressIsNoResource(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2")
	f.addresses = map[string][]string{"n1": {"192.0.2.11:7413"}, "n2": {"192.0.2.12:7413", "[2001:db8::12]:7413"}}
	c := serve(t, f)
	text := `resource "vip" "ip" { ip = "192.0.2.100" }`
	if _, err := c.Commit(t.Context(), document(text)); err != nil {
		t.Fatal(err)
	}
	for _, own := range []string{"192.0.2.11", "192.0.2.12/24", "2001:db8:0::12"} {
		cand := document(strings.Replace(text, "192.0.2.100", own, 1))
		cand.Base = f.State().Config.Version
		if _, err := c.Commit(t.Context(), cand); kindOf(err) != Invalid || !strings.Contains(err.Error(), "would disconnect the node") {
			t.Errorf("%s: %v", own, err)
		}
	}
}

type withNewcomer struct{ *fakeDaemon }

func (w withNewcomer) Cluster() Cluster {
	c := w.fakeDaemon.Cluster()
	c.Members = append(c.Members, Member{Name: "n4"}, Member{Name: "w", Witness: true})
	return c
}

func TestANodeThatHasYetToJoinIsNotPassedOverSilently(t *testing.T) {
	v, err := serve(t, withNewcomer{newFakeDaemon(t, "n1", "n2", "n3")}).Validate(t.Context(), document(threeNodes))
	if err != nil {
		t.Fatal(err)
	}
	if got := said(v.Diagnostics.Warnings()); !strings.HasPrefix(got, "n4: not checked, because the node has not joined yet") {
		t.Errorf("it warns of %q", got)
	}
}

func TestWhatNodesSayOfACandidateHasNoSensitiveValue(t *testing.T) {
	text := func(value string) string {
		return `options { fencing-enabled = false }
variable "key" {
  default   = "` + value + `"
  sensitive = true
}
resource "process" "web" { command = "/bin/web -k ${var.key}" }`
	}
	f, c := withResults(t, text("former-value"))
	f.says = func(string, precheck.Question) (precheck.Answer, error) {
		return precheck.Answer{Code: agents.ErrConfigured, Reason: "got future-value, want former-value"}, nil
	}
	for _, all := range []bool{false, true} {
		next := document(text("future-value"))
		next.All = all
		verdict, err := c.Validate(t.Context(), next)
		if said := fmt.Sprint(verdict, err); !strings.Contains(said, ", want ") || strings.Contains(said, "-value") {
			t.Errorf("all = %t: %s", all, said)
		}
	}
}

// upgradingDaemon belongs to a cluster in which some nodes have yet to be upgraded.
type upgradingDaemon struct{ *fakeDaemon }

func (d upgradingDaemon) Cluster() Cluster {
	c := d.fakeDaemon.Cluster()
	c.Format = 9
	return c
}

func TestOnlyANewTicketIsRefusedDuringAnUpgrade(t *testing.T) {
	const ticketed = `
options { fencing-enabled = false }
resource "process" "web" { command = "/bin/true" }
ticket "t1" {
  ticket   = "paris"
  resource = web
}
`
	f := newFakeDaemon(t, "n1")
	f.frozen = true
	c := serve(t, upgradingDaemon{f})
	if _, err := c.Commit(t.Context(), document(ticketed)); err == nil || !strings.Contains(err.Error(), "until all nodes are upgraded") {
		t.Fatalf("a new ticket: %v", err)
	}
	if _, err := serve(t, f).Commit(t.Context(), document(ticketed)); err != nil {
		t.Fatal(err)
	}
	change := document(ticketed + `resource "process" "db" { command = "/bin/true" }`)
	change.Base = 1
	if _, err := c.Commit(t.Context(), change); err != nil {
		t.Errorf("another change beside an existing ticket: %v", err)
	}
}
