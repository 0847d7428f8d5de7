package agents

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Problem is a parameter that is wrong on every node. Something that only one node lacks, such as a device, is not a
// Problem: validate-all reports it there.
type Problem struct {
	Parameter string // its name; "" for one that stands in the agent's spec, as a systemd unit does
	Text      string // for people: the parameter, its value, and what to do
}

// Checker is an agent that can judge parameters by themselves: Check looks at
// nothing but its arguments, so that a configuration can be refused on a
// machine that will never run it. validate-all says the same, with the code
// [ErrConfigured], and then looks at its node, too.
type Checker interface {
	Check(spec Spec, params map[string]string) []Problem
}

// Owner is an agent that says what a resource has for itself alone: two
// resources with the same thing would take it from each other, or write to one
// disk from two nodes. A parameter that is Unique in the metadata says less: an
// address can be written in several ways, a unit stands in the agent's spec, and
// only some devices may not be shared.
type Owner interface {
	// Owns looks at nothing but its arguments. Parameters that are wrong own nothing.
	Owns(spec Spec, params map[string]string) []Possession
}

// Possession is one thing that a resource has for itself.
type Possession struct {
	Parameter string // which names it; "" for the agent's spec
	Thing     string // in one way of writing, for people too: "address 192.0.2.10"
}

// Refuse answers a request whose parameters no version of the agent could ever
// have started anything with. So a monitor says "not running", and a stop
// succeeds: a mistyped address must not count as a stop that failed, for which
// the cluster fences the node. Where parameters were changed after a start, the
// caller passes those of the start.
func Refuse(req Request, problems []Problem) Result {
	r := Result{Status: Done, Code: ErrConfigured, Reason: fmt.Sprintf("%s: %s", req.Resource, Sentence(problems))}
	switch req.Action {
	case Monitor:
		r.Code = NotRunning
	case Stop:
		r.Code, r.Reason = OK, ""
	}
	return r
}

// Sentence is all problems in one line.
func Sentence(problems []Problem) string {
	return strings.Join(lists.Map(problems, func(p Problem) string { return p.Text }), "; ")
}
