package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// EncodeFor renders a command for a log whose format is inForce. Everything that the daemon
// or the simulator proposes goes through it. It leaves out new fields that the cluster can do
// without, and returns a [*Refusal] if the command still needs a newer format.
//
// Invariant: an entry holds nothing that is newer than the log's format. A member with an
// older program would skip the entry while the others apply it, and its state would diverge.
func (c *Command) EncodeFor(inForce uint64) ([]byte, error) {
	own := *c
	own.Fit(inForce)
	if r := own.TooNew(inForce); r != nil {
		return nil, r
	}
	return own.Encode()
}

// Format returns the log format that a command needs (membership/core numbers them).
//
// Apply may change what an entry means, or fill a new field of the state, only for a new
// command or a new field, and each of these gets the next number here.
func (c *Command) Format() uint64 {
	format := max(c.formatWithoutConfig(), c.SetConfig.format())
	if c.RestoreBackup != nil {
		format = max(format, c.RestoreBackup.Config.format())
	}
	return format
}

func (c *Command) formatWithoutConfig() uint64 {
	switch {
	case c.SetFaults != nil:
		return 9
	case c.Results != nil, c.Restart != nil, c.SetCluster != nil, c.SetVerdicts != nil, c.SetServer != nil, c.Survived != nil,
		c.Join != nil && (c.Join.Remember || c.Join.Crashed),
		c.FenceTested != nil && (c.FenceTested.Remember || slices.ContainsFunc(c.FenceTested.Answer.Devices, func(d DeviceAnswer) bool { return d.Foreign })),
		c.Once != nil, c.Weighed != 0, c.Regained != nil, c.tellsMore(),
		c.SetUnwatched != nil,
		c.SetNode != nil && c.SetNode.Also != "",
		c.FenceBegin != nil && c.FenceBegin.Manual, c.FenceConfirm != nil && c.FenceConfirm.Manual,
		c.Left != nil && c.Left.Recalls,
		c.Forget != nil && c.Forget.Idle,
		c.SetDraft != nil,
		c.AddCertificate != nil, c.RevokeCertificates != nil, c.EndSessions != nil,
		c.RestoreBackup != nil && len(c.RestoreBackup.Certificates) > 0,
		c.Begin != nil && slices.ContainsFunc(c.Begin.Ops, func(op Operation) bool { return op.Remember || op.Returns || op.Refresh != nil }),
		c.Result != nil && (c.Result.Void || c.Result.Alone || c.Result.Record.NeverRan || c.Result.Record.DigestsOf != "" || c.Result.Record.Ended),
		c.FenceBegin != nil && (len(c.FenceBegin.Causes) > 0 || c.FenceBegin.Left || c.FenceBegin.Fell),
		c.FenceEnd != nil && len(c.FenceEnd.Doubts) > 0,
		c.Cleanup != nil && (c.Cleanup.Look || c.Cleanup.Regained),
		c.SetAttribute != nil && (c.SetAttribute.Utilization || c.SetAttribute.Resource != ""),
		c.StartMove != nil && (c.StartMove.Returns || c.StartMove.Replaces || c.StartMove.Holds),
		c.EndMove != nil && c.EndMove.Holds,
		c.RestoreBackup != nil && c.RestoreBackup.Settings.needsFormat8():
		return 8
	case c.Woken != nil && c.Woken.looksAgain():
		return 6
	case c.Unfence != nil, c.Unfenced != nil, c.Recovered != nil, c.RestoreBackup != nil:
		return 5
	case c.TakeOver != nil:
		return 3
	case c.Wake != nil, c.Woken != nil, c.Alerted != nil, c.ForgetFencings != nil, c.Watched != nil,
		c.FenceEnd != nil && c.FenceEnd.Wakes,
		c.SetAttribute != nil && (c.SetAttribute.Lasting || c.SetAttribute.Node == ""):
		return 2
	}
	return 1
}

// format returns the log format that a configuration needs, whether it is applied or restored.
func (c *SetConfig) format() uint64 {
	if c == nil {
		return 1
	}
	return max(c.formatWithoutAgents(), agentsFormat(c.Policy))
}

func (c *SetConfig) formatWithoutAgents() uint64 {
	switch {
	case c.needsFormat8(), c.Cluster.HealthPort != 0, c.Cluster.ACLs, c.Cluster.NoRemoteAccess, len(c.Cluster.RemoteNames) > 0:
		return 8
	case len(c.Cluster.Priorities) > 0:
		return 7
	case c.Cluster.KeepVotes:
		return 4
	case c.Cluster.WatchdogMS != 0, c.Cluster.FenceTestMS != 0:
		return 2
	}
	return 1
}

func (s *Settings) needsFormat8() bool {
	for _, m := range s.Moves {
		if m.Returns || m.Replaces || m.Holds {
			return true
		}
	}
	return s.Cluster != ClusterSetting{} || len(s.Servers) > 0
}

// needsFormat8 says whether a configuration has something that withoutFormat8 leaves out.
func (c *SetConfig) needsFormat8() bool {
	return c != nil && (len(c.Ends)+len(c.Remains)+len(c.Again)+len(c.Unproven)+len(c.Untried)+len(c.Renamed)+len(c.RenamedAttributes) > 0 || c.Policy != nil && slices.ContainsFunc(c.Policy.Constraints, inSpread))
}

func inSpread(c policy.Constraint) bool { return c.Colocation != nil && c.Colocation.Spread != "" }

// withoutFormat8 is the same configuration for older programs: what is removed stops in no
// order, and the resources of a spread keep away from each other pair by pair.
func (c SetConfig) withoutFormat8() SetConfig {
	c.Ends, c.Remains, c.Again, c.Unproven, c.Untried = nil, nil, nil, nil, nil
	c.Renamed, c.RenamedAttributes = nil, nil
	if c.Policy == nil {
		return c
	}
	own := *c.Policy
	own.Constraints = slices.Clone(own.Constraints)
	for i, k := range own.Constraints {
		if inSpread(k) {
			pair := *k.Colocation
			pair.Spread = ""
			own.Constraints[i].Colocation = &pair
		}
	}
	c.Policy = &own
	return c
}

// TooNew says why a command may not be proposed yet, or nil. inForce is the log's
// format.
func (c *Command) TooNew(inForce uint64) *Refusal {
	if c.Format() <= inForce {
		return nil
	}
	return refuse(Conflict, "not every node runs a version that knows this: upgrade the others, or remove nodes that are away for good")
}

// Fit leaves out what members with an older program would not understand and can
// do without. inForce is the log's format.
func (c *Command) Fit(inForce uint64) {
	if inForce >= 8 {
		return
	}
	c.tellLess()
	c.Weighed = 0 // commands that overlap are not judged again, then
	if c.SetConfig.needsFormat8() {
		own := c.SetConfig.withoutFormat8()
		c.SetConfig = &own
	}
	if c.RestoreBackup != nil && c.RestoreBackup.Config.needsFormat8() {
		own := *c.RestoreBackup
		own.Config = own.Config.withoutFormat8()
		c.RestoreBackup = &own
	}
	if c.Result != nil && c.Result.Void {
		own := *c.Result
		own.Void = false
		own.Record = policy.OpRecord{RC: 1, Status: policy.OpError, ExitReason: "this node was ending services by itself"}
		c.Result = &own
	}
	if c.Result != nil && c.Result.Alone {
		own := *c.Result
		own.Alone = false // it counts as a failed monitor, then, which the controller clears later
		c.Result = &own
	}
	if c.Join != nil && (c.Join.Remember || c.Join.Crashed) {
		own := *c.Join
		own.Remember, own.Crashed = false, false // a restarted daemon forgets what its monitors found, then
		c.Join = &own
	}
	if c.FenceTested != nil {
		own := *c.FenceTested
		own.Remember, own.Answer.Devices = false, slices.Clone(own.Answer.Devices)
		for i := range own.Answer.Devices {
			own.Answer.Devices[i].Foreign = false // the test fails, and that is all
		}
		c.FenceTested = &own
	}
	if c.Left != nil && c.Left.Recalls {
		own := *c.Left
		own.Recalls = false
		c.Left = &own
	}
	if c.FenceBegin != nil {
		own := *c.FenceBegin
		own.Causes, own.Fell = nil, false // the fencing goes ahead without a record of them
		own.Manual = false
		c.FenceBegin = &own
	}
	if c.FenceConfirm != nil {
		own := *c.FenceConfirm
		own.Manual = false // it may renew an automatic standby then
		c.FenceConfirm = &own
	}
	if c.FenceEnd != nil && len(c.FenceEnd.Doubts) > 0 {
		own := *c.FenceEnd
		own.Doubts = nil // they stay in the log of the node that found them
		c.FenceEnd = &own
	}
	if c.Begin != nil {
		own := *c.Begin
		own.Ops = slices.Clone(own.Ops)
		for i := range own.Ops {
			own.Ops[i].Remember = false // a stop forgets what a monitor has found, then
			own.Ops[i].Returns = false  // only the plan under way knows where a resource ran
		}
		c.Begin = &own
	}
	if c.Cleanup != nil {
		own := *c.Cleanup
		own.Look, own.Regained = false, false // what runs is not looked at again, then, and flapping is not counted
		c.Cleanup = &own
	}
	if c.EndMove != nil {
		own := *c.EndMove
		own.Holds = false // the role follows the scores then
		c.EndMove = &own
	}
	if c.Forget != nil && c.Forget.Idle {
		own := *c.Forget
		own.Idle = false // the proposer has checked it
		c.Forget = &own
	}
	if c.Result != nil && c.Result.Record.NeverRan {
		own := *c.Result
		own.Record.NeverRan = false // it counts as an ordinary failure then
		c.Result = &own
	}
}
