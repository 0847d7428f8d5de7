package render

import (
	"bufio"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Status writes the status display.
func Status(w io.Writer, v View, o Options) error {
	d := newDisplay(w, v, o)
	d.summary()
	d.nodeList()
	d.resourceList()
	d.failureList()
	d.fencingHistory()
	return d.out.Flush()
}

// display is one status display in the making.
type display struct {
	View
	Options
	lookup lookup
	out    *bufio.Writer // it keeps the first error for Flush
	lines  int           // written so far, empty ones aside
	depth  int
}

func newDisplay(w io.Writer, v View, o Options) *display {
	return &display{View: v, Options: o, lookup: newLookup(v), out: bufio.NewWriter(w)}
}

// section opens a titled part, with an empty line between parts.
func (d *display) section(title string) {
	d.depth = d.Indent
	if d.lines > 0 {
		d.out.WriteByte('\n')
	}
	if !d.NoHeaders {
		if d.depth > 0 {
			d.bullet()
		}
		d.out.WriteString(title)
		d.out.WriteString(":\n")
		d.lines++
	}
	d.depth++
}

func (d *display) bullet() {
	for range d.depth {
		d.out.WriteString("  ")
	}
	d.out.WriteString("* ")
}

// item writes one line of a list.
func (d *display) item(text string) {
	d.bullet()
	d.out.WriteString(d.printable(text))
	d.out.WriteByte('\n')
	d.lines++
}

// printable is a line without control characters, except for the colours of
// the display itself.
func (d *display) printable(line string) string {
	if !d.Color || !strings.Contains(line, "\x1b") {
		return plain.Part(line)
	}
	out, from := "", 0
	for _, at := range colours().FindAllStringIndex(line, -1) {
		out += plain.Part(line[from:at[0]]) + line[at[0]:at[1]]
		from = at[1]
	}
	return out + plain.Part(line[from:])
}

// under writes what fn writes one level deeper.
func (d *display) under(fn func()) {
	d.depth++
	fn()
	d.depth--
}

// colours are what paint writes.
var colours = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\x1b\\[(?:31|33|0)m") })

// bad colours what needs attention now, warn what is unusual.
func (d *display) bad(text string) string  { return d.paint("31", text) }
func (d *display) warn(text string) string { return d.paint("33", text) }

func (d *display) paint(code, text string) string {
	if !d.Color || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// nodeSet is "[ a b ]".
func nodeSet(names []string) string {
	return "[ " + strings.Join(names, " ") + " ]"
}

// timeFormat is how moments are shown: sortable, with their zone.
const timeFormat = "2006-01-02 15:04:05 MST"

func (d *display) summary() {
	s := d.Summary
	if s == nil {
		return
	}
	d.section("Cluster Summary")
	if s.Cluster != "" {
		d.item("Cluster name: " + s.Cluster)
	}
	d.item("Current DC: " + d.controller(s))
	if !s.LastUpdated.IsZero() {
		d.item("Last updated: " + s.LastUpdated.Format(timeFormat))
	}
	if !s.LastChange.IsZero() {
		text := "Last change:  " + s.LastChange.Format(timeFormat)
		if s.ChangedBy != "" {
			text += " by " + s.ChangedBy
		}
		d.item(text)
	}
	d.item(plain.Count(len(d.Nodes), "node") + " configured")
	d.item(d.instances())
	if s.NoFencing {
		d.item(d.bad("Fencing is DISABLED: data is not protected"))
	}
	d.notices(s)
}

func (d *display) controller(s *Summary) string {
	dc := s.DC
	if dc == "" {
		dc = d.bad("NONE")
	} else if s.Version != "" {
		dc += " (version " + s.Version + ")"
	}
	if s.Quorum {
		return dc + " - partition with quorum"
	}
	return dc + " - partition " + d.bad("WITHOUT quorum")
}

// instances counts resources, and those that are kept from running.
func (d *display) instances() string {
	disabled, blocked := 0, 0
	for _, p := range d.Placement {
		if p.Disabled {
			disabled++
		}
		if p.Blocked {
			blocked++
		}
	}
	text := plain.Count(d.lookup.instanceCount(), "resource instance") + " configured"
	switch {
	case disabled > 0 && blocked > 0:
		text += fmt.Sprintf(" (%d DISABLED, %d BLOCKED from further action due to failure)", disabled, blocked)
	case disabled > 0:
		text += fmt.Sprintf(" (%d DISABLED)", disabled)
	case blocked > 0:
		text += fmt.Sprintf(" (%d BLOCKED from further action due to failure)", blocked)
	}
	return text
}

func (d *display) notices(s *Summary) {
	switch {
	case s.Maintenance:
		d.out.WriteString("\n              *** Resource management is DISABLED ***\n" +
			"  The cluster will not attempt to start, stop or recover services\n")
	case s.StopAll:
		d.out.WriteString("\n    *** Resource management is DISABLED ***\n" +
			"  The cluster will keep all resources stopped\n")
	}
}

func moment(t time.Time) string {
	return "'" + t.Format(timeFormat) + "'"
}

// View is everything that a status display shows. Absent parts are left out.
type View struct {
	Summary   *Summary // nil: no such section
	Config    *policy.Config
	Nodes     []policy.NodeView
	Placement []policy.Placement // of the present: Plan.Current; or Plan.Placement
	Failures  []Failure
	Fencing   []FenceEvent // newest first

	// Agents names the agents of removed resources, by resource:
	// "ocf:heartbeat:IPaddr2". Only the history still knows them.
	Agents map[string]string

	// Addresses are shown at the end of their resources' lines. Displays that scripts read as crm_mon's have none.
	Addresses map[string]string
}

// Summary is the head of a status display.
type Summary struct {
	Cluster     string // the cluster's name, or ""
	DC          string // the name of the designated controller, or ""
	Version     string // of the DC's program, or ""
	Quorum      bool
	LastUpdated time.Time
	LastChange  time.Time // of the configuration
	ChangedBy   string    // "root by crm on n1", or ""
	Maintenance bool      // option maintenance-mode
	StopAll     bool      // option stop-all-resources
	NoFencing   bool      // option fencing-enabled is false
}

// Failure is an operation that went wrong and was not cleaned up.
type Failure struct {
	Resource   string
	Operation  string
	IntervalMS int64
	Node       string
	RC         int64
	Status     int64 // policy.OpDone …
	CallID     int64
	Reason     string    // what the agent said, or ""
	LastChange time.Time // zero: unknown
	QueueMS    int64
	ExecMS     int64
}

// Outcome is how a fencing attempt stands.
type Outcome string

// The outcomes.
const (
	FencePending   Outcome = "pending"
	FenceSucceeded Outcome = "successful"
	FenceFailed    Outcome = "failed"
)

// FenceEvent is one entry of the fencing history.
type FenceEvent struct {
	Action    string // "reboot", "off", "on"
	Target    string
	Outcome   Outcome
	Delegate  string    // the node that ran the device, or ""
	Client    string    // the requester
	Origin    string    // the node that it was asked on
	Reason    string    // why it failed, or ""
	Completed time.Time // zero while pending
}

// Options choose what Status shows and how.
type Options struct {
	Inactive  bool // show stopped resources too
	Brief     bool // count resources by agent and node
	ByNode    bool // list resources under their nodes
	NoHeaders bool // without titles of sections
	Indent    int  // levels, for a status inside of something else
	Color     bool // colour what needs attention
}
