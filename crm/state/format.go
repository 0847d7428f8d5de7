package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state/internal/deflate"
	"github.com/holdfast-ha/holdfast/policy"
)

// firstStampedFormat is the log format from which commands carry [Command.Log].
const firstStampedFormat = 9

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
	if inForce >= compactFormat && (c.Begin != nil || c.Result != nil || c.Results != nil) {
		return own.encodeCompact()
	}
	return own.Encode()
}

// Encode renders a command as plain JSON, which a log of any format can hold.
func (c *Command) Encode() ([]byte, error) {
	b, err := json.Marshal(c)
	if err != nil {
		return nil, fmt.Errorf("encode command: %w", err)
	}
	return b, nil
}

// DecodeCommand reads a command from the log. Unknown fields are refused: a
// command of a newer version must not be half understood.
func DecodeCommand(b []byte) (*Command, error) {
	c := &Command{}
	var err error
	if _, compact := deflate.Size(b); compact {
		err = c.decodeCompact(b)
	} else {
		err = decodeStrictly(b, c)
	}
	if err != nil {
		return nil, fmt.Errorf("decode command: %w", err)
	}
	return c, nil
}

func decodeStrictly(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(v)
}

// Format returns the log format that a command needs (membership/core numbers them).
//
// Apply may change what an entry means, or fill a new field of the state, only for a new
// command or a new field. Each of these has its format in the table of commands.
func (c *Command) Format() uint64 {
	format := uint64(1)
	switch {
	case c.Clock != 0:
		format = max(c.Log, clockFormat)
	case c.Log != 0:
		format = max(c.Log, firstStampedFormat)
	case c.Once != nil, c.Weighed != 0:
		format = 8
	}
	for k, v := range c.parts {
		format = max(format, k.format(v.Interface()))
	}
	return format
}

// TooNew says why a command may not be proposed yet, or nil. inForce is the log's format.
func (c *Command) TooNew(inForce uint64) *Refusal {
	if c.Format() <= inForce {
		return nil
	}
	return refuse(Conflict, "not every node runs a version that supports this: upgrade the others, or remove nodes that are permanently offline")
}

// Fit leaves out what members with an older program would not understand and can do without,
// and sets Log. inForce is the log's format.
func (c *Command) Fit(inForce uint64) {
	if c.Log = 0; inForce >= firstStampedFormat {
		c.Log = inForce
	}
	if inForce < clockFormat {
		c.Clock = 0
	}
	if inForce < 8 {
		c.Weighed = 0 // commands that overlap are not judged again, then
	}
	for k, v := range c.parts {
		v.Set(reflect.ValueOf(k.fit(v.Interface(), inForce)))
	}
}

// format returns the log format that the text of a configuration needs, whether it is applied or restored.
func (c *SetConfig) format() uint64 {
	needed := max(c.Cluster.format(), agentsFormat(c.Policy))
	switch {
	case c.Policy != nil && slices.ContainsFunc(c.Policy.Nodes, func(n policy.Node) bool { return n.Kind != "" }):
		return max(10, needed)
	case c.needsRollouts() || slices.ContainsFunc(c.Files, func(f file.Spec) bool { return f.Directory }):
		return max(RolloutFormat, needed)
	case len(c.Jobs)+len(c.Files) > 0:
		return max(9, needed)
	}
	return needed
}

func (c *Cluster) format() uint64 {
	switch {
	case c.Coordination != nil && c.Coordination.ZooKeeper != nil && c.Coordination.ZooKeeper.TLS != nil:
		return accessFormat
	case c.Site != nil:
		return TicketFormat
	case c.Coordination.NeedsExtendedFormat():
		return settings.ExtendedFormat
	case c.Coordination != nil, c.Fleet.Off, c.Fleet.Allow != nil, c.MetricsPort != 0, c.DiskWarning != 0, c.PressureWarning != 0,
		c.FailureTimeoutMS > 0 && c.FailureTimeoutMS < 1000:
		return 9
	case c.HealthPort != 0, c.ACLs, c.NoRemoteAccess, len(c.RemoteNames) > 0:
		return 8
	case len(c.Priorities) > 0:
		return 7
	case c.KeepVotes:
		return 4
	case c.WatchdogMS != 0, c.FenceTestMS != 0:
		return 2
	}
	return 1
}

// hasPlan reports whether a configuration has something that [SetConfig.Part] has filled in, or a spread.
func (c *SetConfig) hasPlan() bool {
	return len(c.Ends)+len(c.Remains)+len(c.Again)+len(c.Unproven)+len(c.Untried)+len(c.Renamed)+len(c.RenamedAttributes) > 0 ||
		c.Policy != nil && slices.ContainsFunc(c.Policy.Constraints, inSpread)
}

func inSpread(c policy.Constraint) bool { return c.Colocation != nil && c.Colocation.Spread != "" }

// dropPlan leaves these out. What is removed then stops in no order, and the resources of a spread
// keep away from each other pair by pair.
func (c *SetConfig) dropPlan() {
	c.Ends, c.Remains, c.Again, c.Unproven, c.Untried = nil, nil, nil, nil, nil
	c.Renamed, c.RenamedAttributes = nil, nil
	if c.Policy == nil {
		return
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
}

func (m *Move) hasOptions() bool { return m.Returns || m.Replaces || m.Holds }

func (s *Settings) needsFormat8() bool {
	for _, m := range s.Moves {
		if m.hasOptions() {
			return true
		}
	}
	return s.Cluster != ClusterSetting{} || len(s.Servers) > 0
}
