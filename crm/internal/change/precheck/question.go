package precheck

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// Question asks a node whether it could run a resource, or is of another [Kind].
type Question struct {
	Resource string            `json:"resource"` // an instance's name, as the agent gets it
	Agent    agents.Spec       `json:"agent"`
	Params   map[string]string `json:"params,omitempty"` // secrets as references
	Meta     map[string]string `json:"meta,omitempty"`
	Timeout  time.Duration     `json:"timeout"`

	take  func(Answer) // what the asking round does with the answer
	Aside bool         `json:"-"` // marks a trial that does not report the checks which the node cannot run
}

// runsElsewhere is what the Meta of a question says ("true") when another node runs the
// resource now. An older member passes it on as any other meta-attribute.
const runsElsewhere = "runs-elsewhere"

// hasAddress is what the Meta of a question says ("true") when the cluster has the address of the
// resource already, so that another node may hold it.
const hasAddress = "has-address"

// mayStartAtBoot is set ("true") in the Meta of a question about a clone instance that needs neither quorum nor fencing.
const mayStartAtBoot = "may-start-at-boot"

// ReplacesDevice is what the Meta of a question says ("true") when a fence device is to move, or to take the place
// of one in force. It then has to answer, which its agent's validation does not try.
const ReplacesDevice = "replaces-device"

// Answer is what a node says to a question. The zero value says that all is well.
type Answer struct {
	// Finding is the code of what the node has found, if that is more exact than the one of the question's kind.
	// The releases send none.
	Finding finding.Code `json:"finding,omitempty"`

	// Files are the answers for the further files of a question, by path.
	Files map[string]Answer `json:"files,omitempty"`

	// Missing are the secrets that the node does not have. Without them the agent was not
	// asked.
	Missing []Secret `json:"missing,omitempty"`

	// Status, Code and Reason are those of validate-all.
	Status agents.Status `json:"status,omitempty"`
	Code   agents.Code   `json:"code,omitempty"`
	Reason string        `json:"reason,omitempty"`

	// Lasting says that no other resource could bring what the node lacks by being
	// active: a unit, a user, an interface.
	Lasting bool `json:"lasting,omitempty"`
	// Aside says that the node has the resource's disk mounted for writing on another directory.
	Aside bool `json:"aside,omitempty"`
	// Inner says that the agent looked at nothing but the parameters.
	Inner bool `json:"inner,omitempty"`
	// Absent is a path among the parameters that does not exist there: its file system may
	// be mounted elsewhere, or not yet.
	Absent string `json:"absent,omitempty"`
	// Own says that Holdfast has found it for an agent that others wrote.
	Own bool `json:"own,omitempty"`
	// Paths are the names of the file for lack of which the agent has failed, if that is known.
	Paths []string `json:"paths,omitempty"`

	// Pulls are the systemd units that the resource's unit starts along with itself.
	Pulls []string `json:"pulls,omitempty"`

	// Conflicts are those that systemd stops for it.
	Conflicts []string `json:"conflicts,omitempty"`

	// Devices are the numbers of the devices that were asked for, by name: "253:4". One
	// that the node does not have is left out.
	Devices map[string]string `json:"devices,omitempty"`

	// Behind says that a replica has not caught up within the time of a [CatchUp] question.
	Behind bool `json:"behind,omitempty"`

	// Unfinished names the work that would hold up the demotion of a primary.
	Unfinished string `json:"unfinished,omitempty"`

	// Objections are those to the node's firewall.
	Objections []balance.Objection `json:"objections,omitempty"`

	// Checks are the answers to a [Trial].
	Checks []check.Answer `json:"checks,omitempty"`

	// Remarks are the parts of Reason, each with its code. Only a routine validation has them, which stays on its node.
	Remarks fault.List `json:"-"`
}

// Secret is one that a parameter refers to.
type Secret struct {
	Parameter string `json:"parameter"`
	Name      string `json:"name"`
	Path      string `json:"path"` // where it belongs
}

// String says that the secret is missing.
func (s Secret) String() string {
	return fmt.Sprintf("no secret %q: run 'crm secret set %[1]s'", s.Name)
}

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
	AskUnfinished                // what would its primary have to finish?
	AskJob                       // does it have the user, the program and the secrets of a job?
	AskFile                      // can it write this file, and does that pass its check?
	AskDaemonPort                // does a program listen on a port that the daemon is to open?
)

// kinds says how each kind travels, how a node answers it, and the code of a bad answer. The kinds without an answer
// belong to features, and are answered by [Machine.Features].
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
	AskFirewall:      {agents.Spec{Class: "check", Type: "firewall"}, nil, fault.Balancing},
	AskPorts:         {agents.Spec{Class: "check", Type: "ports"}, nil, PortInUse},
	AskUnfinished:    {agents.Spec{Class: "primary", Type: "unfinished"}, Machine.unfinished, ""}, // the caller judges it
	AskJob:           {agents.Spec{Class: "job", Type: "needs"}, nil, JobUnstartable},
	AskFile:          {agents.Spec{Class: "file", Type: "stage"}, nil, fault.FileNotPlaced},
	AskDaemonPort:    {agents.Spec{Class: "daemon", Type: "port"}, Machine.daemonPort, PortInUse},
}

// About makes a question of this kind. params are names and values in turn.
func (k Kind) About(subject string, params ...string) Question {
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
