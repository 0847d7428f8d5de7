package policy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// A fixture is a cluster in a few lines of text, one fact per line. Lines may be indented, and "#" between
// blanks begins a comment. The configuration:
//
//	option NAME=VALUE …               cluster properties
//	defaults NAME=VALUE …             resource defaults
//	configured n1 NAME=VALUE …        permanent attributes of a node
//	capacity n1 cpu=4                 utilization of a node
//	fencer F [NAME=VALUE …]           a fence device, running on the first node
//	template T NAME=VALUE …
//	primitive web NAME=VALUE …        meta-attributes, and these words:
//	    monitor=10s monitor-promoted=5s monitor.on-fail=stop stop.timeout=5s
//	    param.port=80 utilization.cpu=2 template=T class=systemd agent=PROVIDER:TYPE
//	remote r1 NAME=VALUE …            the connection of a remote node
//	group g a b NAME=VALUE …          of primitives from above
//	clone c a NAME=VALUE …            of a primitive or group from above
//	bundle b [a] NAME=VALUE …         see fixture.bundle
//	set web NAME=VALUE …              changes a resource from above
//	remove web                        removes a top-level resource
//	values web.params NAME=VALUE … [when RULE]   a further set of values; see fixture.values
//	tag t a b
//	location L web [discovery=never] on n1 100 [role Promoted]
//	location L web [role=Promoted] where SCORE RULE     web may be /PATTERN/, and SCORE may be @ATTRIBUTE
//	colocation C web with db INFINITY [roles Promoted Started] [same site] [influence=false]
//	spread S a b c -1000
//	order O [promote] db then [start] web [kind=Optional] [symmetrical=false]
//	ticket T web [loss-policy=fence] [role=Promoted]
//	config JSON                       anything else, as part of a Config
//
// In constraints, sets such as [a,b,sequential=false] may replace the resources. parseRule describes a RULE.
//
// The status:
//
//	now 2026-01-01 12:00:00           the time of the decision
//	no quorum
//	panic                             see Status.NoQuorumPanic
//	careful                           decided as for a running cluster, not for a CIB
//	leader n1
//	nodes n1 n2                       members, online
//	node n3 lost|offline|standby|pending|leaving|maintenance|unseen|online [kind=remote] [score=5]
//	membership n2 in-ccm=false join=- the words of a CIB's node_state; "-" removes one
//	attribute n1 NAME=VALUE …         until the next reboot
//	access n1 yes|no|outdated|refused whether the node is unfenced, or was by other devices
//	spared n2 web db                  n2 is not fenced for failures of these
//	without n2 web                    see NodeState.Without; "interrupted" is similar
//	granted T [standby|unconfirmed]   and "revoked T"
//	unprobed web …                    nothing is known of these (default: all is); "*" names all
//	web on n1: start, monitor 10s     what happened there, oldest first; see fixture.event
//	history web n1 locked=TIME reload=true container=vm
//	settle                            carries out plans until nothing is left; later lines change the result
//	perform 3 [failed|pending|timeout]  carries out three actions, the last one with that result
//
// A line "show VIEW …" adds to the output of a story; see views.
type fixture struct {
	now      time.Time
	cfg      *Config
	st       *Status
	unprobed map[string]bool
	call     int64
	history  map[string]map[string][]OpRecord // node, resource; not yet in the status
	shown    []string
}

func parseFixture(text string) (Input, error) {
	f, err := readFixture(text)
	if err != nil {
		return Input{}, err
	}
	return f.input(), nil
}

func (f *fixture) input() Input { return Input{Now: f.now, Config: f.cfg, Status: f.st} }

func newFixture() *fixture {
	return &fixture{
		now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), cfg: &Config{}, st: &Status{Quorum: true},
		unprobed: map[string]bool{}, history: map[string]map[string][]OpRecord{},
	}
}

func readFixture(text string) (*fixture, error) {
	f := newFixture()
	if err := f.read(text); err != nil {
		return nil, err
	}
	f.finish()
	return f, nil
}

func (f *fixture) read(text string) error {
	for number, line := range strings.Split(text, "\n") {
		line, _, _ = strings.Cut(" "+line, " # ")
		if words := strings.Fields(line); len(words) > 0 {
			if err := f.line(words, line); err != nil {
				return fmt.Errorf("line %d: %q: %w", number+1, strings.TrimSpace(line), err)
			}
		}
	}
	return nil
}

func mustFixture(t testing.TB, text string) Input {
	t.Helper()
	in, err := parseFixture(text)
	if err != nil {
		t.Fatal(err)
	}
	return in
}

func (f *fixture) line(w []string, line string) error {
	if len(w) > 2 && w[1] == "on" && strings.HasSuffix(w[2], ":") {
		_, events, _ := strings.Cut(line, w[2])
		return f.events(w[0], strings.TrimSuffix(w[2], ":"), events)
	}
	if w[0] == "show" {
		f.shown = append(f.shown, w[1:]...)
		return nil
	}
	if known, err := f.configLine(w); known {
		return err
	}
	return f.statusLine(w)
}

func nameValues(words []string) []Pair {
	var out []Pair
	for _, x := range words {
		name, value, _ := strings.Cut(x, "=")
		out = append(out, Pair{Name: name, Value: value})
	}
	return out
}

// splitOptions separates the words of the form NAME=VALUE from the others.
func splitOptions(words []string) (plain []string, options []Pair) {
	for _, x := range words {
		if strings.Contains(x, "=") && !strings.HasPrefix(x, "[") {
			options = append(options, nameValues([]string{x})...)
		} else {
			plain = append(plain, x)
		}
	}
	return plain, options
}

// addPairs sets values in the first of some sets.
func addPairs(sets []NVSet, words []string) []NVSet {
	if len(sets) == 0 {
		sets = []NVSet{{ID: "set"}}
	}
	for _, p := range nameValues(words) {
		sets[0].Pairs = withPair(sets[0].Pairs, p)
	}
	return sets
}

func withPair(list []Pair, p Pair) []Pair {
	return append(slices.DeleteFunc(list, func(old Pair) bool { return old.Name == p.Name }), p)
}
