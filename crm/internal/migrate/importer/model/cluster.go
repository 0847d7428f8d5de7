package model

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Cluster is a configuration under construction. Use [New].
type Cluster struct {
	// Config holds everything except resources and templates, which
	// [Cluster.Decoded] adds.
	Config   policy.Config
	Settings config.Cluster
	Alerts   []config.Alert
	Roles    []config.ACLRole
	Users    []config.ACLSubject

	// SBDDevices are the disks named in /etc/sysconfig/sbd or by pcs.
	SBDDevices []string

	At      policy.Pos         // the statement being read
	Origins map[string]*Origin // by the keys of package hclindex
	Pending []string           // comments that wait for the next object
	Remarks []Remark

	overflow  policy.Pos                 // of the first object beyond MaxObjects
	repeated  map[string]*repeatedRemark // by text
	defined   map[string]policy.Pos
	resources []*Resource // members included, in the order of definition
	byID      map[string]*Resource
	naming    map[string][]policy.Constraint // by the resources that they name, deleted ones included
	deleted   map[policy.Constraint]bool
}

// Origin is where an object comes from.
type Origin struct {
	Pos      policy.Pos
	Sequence int // orders objects across files
	Comments []string
}

// Remark is something that a person should look at after an import.
type Remark struct {
	Pos    policy.Pos `json:"pos,omitzero"`
	Object string     `json:"object,omitempty"`
	Text   string     `json:"text"`
	Write  string     `json:"write,omitempty"` // the HCL line or the command that settles it

	Cause string `json:"-"` // the text of the diagnostic that it repeats, if any
}

// String is "file:line: object: text", with the line to write below it.
func (r Remark) String() string {
	parts := slices.DeleteFunc([]string{r.Pos.String(), r.Object, r.Text}, func(s string) bool { return s == "" })
	text := plain.OneLine(strings.Join(parts, ": "))
	if r.Write != "" {
		text += "\n    " + plain.OneLine(r.Write)
	}
	return text
}

// Error is a mistake in the input, with its place.
type Error struct {
	Pos policy.Pos
	Err error
}

// Error is "file:line: cause".
func (e *Error) Error() string { return e.Pos.String() + ": " + plain.Line(e.Err.Error(), 400) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// ErrorAt adds a position to an error, unless it is nil or has one.
func ErrorAt(pos policy.Pos, err error) error {
	if _, placed := errors.AsType[*Error](err); err == nil || placed {
		return err
	}
	return &Error{Pos: pos, Err: err}
}

// PosOf is the position of an error, or the zero value.
func PosOf(err error) policy.Pos {
	if placed, ok := errors.AsType[*Error](err); ok {
		return placed.Pos
	}
	return policy.Pos{}
}

// New returns an empty cluster.
func New() *Cluster {
	return &Cluster{
		repeated: map[string]*repeatedRemark{}, Origins: map[string]*Origin{}, defined: map[string]policy.Pos{}, byID: map[string]*Resource{},
		naming: map[string][]policy.Constraint{}, deleted: map[policy.Constraint]bool{},
	}
}

// Remark records a remark about the current statement.
func (c *Cluster) Remark(object, text, write string) {
	c.Remarks = append(c.Remarks, Remark{Pos: c.At, Object: object, Text: text, Write: write})
}

// RemarkOnce is Remark for a text that holds for many objects: it names the first and counts
// the others.
func (c *Cluster) RemarkOnce(object, text, write string) {
	first, ok := c.repeated[text]
	if !ok {
		c.repeated[text] = &repeatedRemark{index: len(c.Remarks), object: object}
		c.Remark(object, text, write)
		return
	}
	first.others++
	c.Remarks[first.index].Object = fmt.Sprintf("%s and %d more", first.object, first.others)
}

type repeatedRemark struct {
	index, others int
	object        string
}

// Touch records that the current statement is about an object, which takes the
// pending comments.
func (c *Cluster) Touch(key string) {
	o := c.Origins[key]
	if o == nil {
		o = &Origin{Pos: c.At, Sequence: len(c.Origins)}
		c.Origins[key] = o
		if len(c.Origins) == MaxObjects+1 {
			c.overflow = c.At
		}
	}
	o.Comments, c.Pending = append(o.Comments, c.Pending...), nil
}

var validID = Pattern(`^[A-Za-z_][\w.-]*$`)

// Define claims the name of a new object.
func (c *Cluster) Define(id string) error {
	if first, taken := c.defined[id]; taken {
		return fmt.Errorf("%q is already defined at %s", id, first)
	}
	if !validID().MatchString(id) {
		return fmt.Errorf("%q cannot be a name: begin with a letter, then use ASCII letters, digits, _ - and dots", id)
	}
	c.claim(id)
	return c.TooLarge()
}

func (c *Cluster) claim(id string) {
	c.defined[id] = c.At
	c.Touch(id)
}

// Has reports whether an object of that name is defined.
func (c *Cluster) Has(id string) bool {
	_, ok := c.defined[id]
	return ok
}

var notInID = Pattern(`[^\w.-]`)

// FreeID makes an unused name from the given parts.
func (c *Cluster) FreeID(parts ...string) string {
	base := notInID().ReplaceAllString(strings.Join(parts, "-"), "")
	id := base
	for n := 1; c.Has(id); n++ {
		id = base + "-" + strconv.Itoa(n)
	}
	return id
}

// Node finds or adds a node. The pointer is valid until the next call.
func (c *Cluster) Node(name string) *policy.Node {
	c.Touch(hclindex.NodeKey(name))
	i := slices.IndexFunc(c.Config.Nodes, func(n policy.Node) bool { return n.Name == name })
	if i < 0 {
		i = len(c.Config.Nodes)
		c.Config.Nodes = append(c.Config.Nodes, policy.Node{ID: name, Name: name})
	}
	return &c.Config.Nodes[i]
}

// AddConstraint adds a constraint under its own name.
func (c *Cluster) AddConstraint(k policy.Constraint) error {
	c.addConstraint(k)
	return c.Define(k.ID())
}

// AddLevel adds a fencing level, next to the other levels of its target.
func (c *Cluster) AddLevel(l policy.FenceLevel) {
	c.Touch(hclindex.Topology)
	at := len(c.Config.FencingLevels)
	for i, o := range c.Config.FencingLevels {
		if SameTarget(o, l) {
			at = i + 1
		}
	}
	c.Config.FencingLevels = slices.Insert(c.Config.FencingLevels, at, l)
}

// SameTarget reports whether two fencing levels apply to the same nodes.
func SameTarget(a, b policy.FenceLevel) bool {
	return a.Target == b.Target && a.TargetPattern == b.TargetPattern && a.TargetAttribute == b.TargetAttribute && a.TargetValue == b.TargetValue
}

// Decoded returns the finished configuration.
func (c *Cluster) Decoded() *config.Decoded {
	cfg := c.Config
	for _, r := range c.Resources() {
		switch {
		case r.Kind == policy.Template:
			cfg.Templates = append(cfg.Templates, r.tree())
		case r.Parent == nil:
			cfg.Resources = append(cfg.Resources, r.tree())
		}
	}
	return &config.Decoded{Cluster: c.Settings, Policy: &cfg, Alerts: c.Alerts, Roles: c.Roles, Users: c.Users}
}

// DefinedAt is the position of the last definition of a name.
func (c *Cluster) DefinedAt(id string) (policy.Pos, bool) {
	pos, ok := c.defined[id]
	return pos, ok
}

// MaxObjects is how many names package config accepts in one configuration.
const MaxObjects = 20000

// TooLarge fails once there are more objects than a configuration may have. Writing
// and checking them first would take minutes and gigabytes.
func (c *Cluster) TooLarge() error {
	if len(c.Origins) <= MaxObjects {
		return nil
	}
	return ErrorAt(c.overflow, fmt.Errorf("more than %d objects, which is the limit for a configuration", MaxObjects))
}
