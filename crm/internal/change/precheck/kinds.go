package precheck

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Kind is what a question asks.
type Kind int

// The kinds of questions.
const (
	AskValidate      Kind = iota // could the node run this resource?
	AskTrial                     // do these checks pass from there?
	AskCheckPrograms             // does it have the programs of these checks?
	AskDevices                   // which of these names are one device?
	AskActiveUnit                // is this unit active?
	AskStopTime                  // is this timeout enough for the unit's stop?
	AskAlert                     // does it have the secrets and the script of an alert?
	AskWatchdog                  // does it have this watchdog device?
	AskCatchUp                   // has its replica caught up?
	AskFirewall                  // does its firewall admit the clients of these virtual servers?
	AskPorts                     // do programs listen on these ports?
)

// kinds says how each kind travels, how a node answers it, and the code of a bad answer.
//
// Invariant: a question has the same JSON as in the releases, which refuse unknown fields. So the kind travels in
// place of the agent. A member that does not know a kind answers that it has no such agent, and that is ignored.
var kinds = [...]struct {
	wire   agents.Spec
	answer func(Machine, context.Context, Question) Answer
	code   finding.Code
}{
	AskValidate:      {agents.Spec{}, Machine.validate, ValidationFailed},
	AskTrial:         {agents.Spec{Class: "check", Type: "run"}, Machine.runChecks, CheckFails},
	AskCheckPrograms: {agents.Spec{Class: "check", Type: "needs"}, Machine.checkPrograms, CheckProgramMissing},
	AskDevices:       {agents.Spec{Class: "device", Type: "number"}, Machine.devices, DiskAlias},
	AskActiveUnit:    {agents.Spec{Class: "unit", Type: "active"}, Machine.activeUnit, UnitActiveTwice},
	AskStopTime:      {agents.Spec{Class: "unit", Type: "stop"}, Machine.stopTime, UnitStopsSlowly},
	AskAlert:         {agents.Spec{Class: "alert", Type: "needs"}, Machine.alertNeeds, AlertUndeliverable},
	AskWatchdog:      {agents.Spec{Class: "watchdog", Type: "device"}, Machine.watchdog, fault.NoWatchdog},
	AskCatchUp:       {agents.Spec{Class: "replica", Type: "catch-up"}, Machine.catchUp, ""}, // the caller judges it
	AskFirewall:      {agents.Spec{Class: "check", Type: "firewall"}, Machine.firewall, fault.Balancing},
	AskPorts:         {agents.Spec{Class: "check", Type: "ports"}, Machine.takenPorts, PortInUse},
}

// about makes a question of this kind. params are names and values in turn.
func (k Kind) about(subject string, params ...string) Question {
	q := Question{Resource: subject, Agent: kinds[k].wire, Params: map[string]string{}}
	for ; len(params) > 1; params = params[2:] {
		q.Params[params[0]] = params[1]
	}
	return q
}

// Kind is what the question asks.
func (q Question) Kind() Kind {
	for k := range kinds {
		if kinds[k].wire == q.Agent {
			return Kind(k)
		}
	}
	return AskValidate
}
