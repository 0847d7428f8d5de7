// Package track identifies the tracked scripts (periodic node health tests) in a configuration, and the
// commands and services that they test.
//
// A tracked script runs on every node, and sets a node attribute, named after the script, to "passes" or
// "fails". It is normally a resource that uses the agent "track". Older versions of "crm import" generated a
// shell loop instead, which legacy.go recognizes.
package track

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Agent is the built-in agent for tracked scripts.
var Agent = agents.Spec{Class: agents.BuiltIn, Type: "track"}

// Script is a tracked script. Its check has no Kind if the parameters do not say what to run.
type Script struct {
	check.Tracked
	Attribute string // the node attribute; it is deleted when the resource stops
	Parameter string // the parameter that says what to run

	loop *loop // nil for the agent "track"
}

// Read returns the tracked script that a primitive is with these parameters. name has no instance number.
func Read(name string, agent agents.Spec, params map[string]string) (Script, bool) {
	if agent != Agent {
		return readLoop(name, agent, params)
	}
	s := Script{Attribute: name, Parameter: "command"}
	if params["ask"] != "" {
		s.Parameter = "ask"
	}
	var problems []check.Problem
	if s.Tracked, problems = check.NewTracked(params); problems != nil {
		s.Check = check.Check{}
	}
	return s, true
}

// Of is [Read] for a resource of the configuration, on a node that has no parameters of its own. r may be nil.
func Of(r *policy.Resource) (Script, bool) {
	if !SetsAttribute(r) {
		return Script{}, false
	}
	own := map[string]string{}
	for name, value := range static.Answers(r.Params) {
		if value.Mentioned() { // a parameter that only some nodes have is better than none
			own[name] = value.Any()
		}
	}
	s, ok := Read(r.ID, agents.Spec{Class: r.Class, Provider: r.Provider, Type: r.Type}, own)
	if s.loop != nil {
		s.Reports = hasCheck(r)
	}
	return s, ok
}

// SetsAttribute reports whether a primitive may set the node attribute of its own name. Besides tracked
// scripts that is any process, such as the manual's test of the network. r may be nil.
func SetsAttribute(r *policy.Resource) bool {
	return r != nil && r.Class == agents.BuiltIn && (r.Type == Agent.Type || r.Type == process.Type)
}

// ReportsFailures reports whether a bad result of such a primitive is a fault. Others may well fail on every node but one.
func ReportsFailures(r *policy.Resource) bool {
	s, _ := Of(r)
	return s.Reports || hasCheck(r)
}

func hasCheck(r *policy.Resource) bool {
	return slices.ContainsFunc(r.Operations.List, func(op policy.Op) bool { return op.Check() != "" })
}

// longestTrial is the timeout beyond which a command does not wait for one run of a script.
const longestTrial = 8 * time.Second

// Trial is the text of a check that runs the script once. It is "" if that may take too long, or if there is nothing to run.
func (s Script) Trial() string {
	if s.Kind == "" || s.Timeout > longestTrial {
		return ""
	}
	args := s.Arguments()
	args["interval"] = "1m" // so that only a change of what is run changes the text
	delete(args, "fail-after")
	delete(args, "pass-after")
	once, _ := check.New(s.Kind, args) // the arguments were accepted before
	return check.Text(once)
}

// TestsResource reports whether the script tests a primitive: it names that, its unit, or its port.
func (s Script) TestsResource(r *policy.Resource) bool {
	names := append(static.WrittenValues(r.Params, "unit"), r.ID)
	if r.Class == "systemd" || r.Class == "lsb" || r.Class == "service" {
		names = append(names, r.Type)
	}
	for _, name := range names {
		name = strings.TrimSuffix(name, ".service")
		if s.loop.mentions(name) || slices.Contains(s.Tests, name) || slices.Contains(s.Tests, name+".service") {
			return true
		}
	}
	return slices.ContainsFunc(s.Tests, func(word string) bool {
		port, err := strconv.Atoi(word)
		return err == nil && ListensOn(r, port)
	})
}

// ListensOn reports whether a service names a port: in a check, in the name of its unit, or in its parameter port or ready.
// A command does not count, since it may be that of a client or a tracked script. r may be nil.
func ListensOn(r *policy.Resource, port int) bool {
	if r == nil || r.Type == "vip" || r.Class == agents.BuiltIn && r.Type == "virtual_server" {
		return false
	}
	for _, op := range r.Operations.List {
		checks, _ := check.Parse(op.Check()) // the configuration is valid
		if slices.ContainsFunc(checks, func(c check.Check) bool { return c.AsksPort() && c.Resolve(check.Target{}).Port == port }) {
			return true
		}
	}
	text := strings.Join(append(static.WrittenValues(r.Params, "port", "ready"), r.Type), " ")
	return slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsDigit(r) }), strconv.Itoa(port))
}
