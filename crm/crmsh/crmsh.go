package crmsh

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Command is one kind of line.
type Command struct {
	Name    string
	Args    string // "ID AGENT [NAME=VALUE]…"
	Help    string
	Example string

	apply func(*line) error
}

// Commands lists all kinds of lines, as a help lists them.
func Commands() []Command {
	return []Command{
		statement("primitive", "Add a resource or fence device", "primitive ip IPaddr2 ip=10.0.0.100 op monitor interval=5s", (*line).primitive),
		statement("group", "Put resources into a group, in start order", "group web fs ip www", (*line).group),
		statement("clone", "Run a resource or group on several nodes", "clone lb haproxy meta interleave=true", (*line).clone),
		statement("ms", "Create a promotable clone", "ms pg-ha pg meta notify=true", (*line).clone),
		statement("location", "Prefer, avoid or forbid nodes", "location l1 web 100: n1", (*line).location),
		statement("colocation", "Keep resources together or apart", "colocation c1 inf: web db:Promoted", (*line).colocation),
		statement("order", "Order the actions of resources", "order o1 Mandatory: db:promote web:start", (*line).order),
		statement("property", "Set cluster options", "property no-quorum-policy=stop", (*line).section),
		statement("rsc_defaults", "Set defaults of resources", "rsc_defaults resource-stickiness=100", (*line).section),
		statement("op_defaults", "Set defaults of operations", "op_defaults timeout=60s", (*line).section),
		statement("node", "Describe a node", "node n1 attributes rack=a", (*line).node),
		statement("tag", "Tag several objects with a common name", "tag services web db", (*line).tag),
		statement("fencing_topology", "Define the levels of devices that fence a node", "fencing_topology n1: ipmi-n1 sbd", (*line).topology),
		statement("rsc_template", "Add a template for resources", "rsc_template vm VirtualDomain op monitor interval=30s", (*line).primitive),
		statement("rsc_ticket", "Tie a resource to a ticket", "rsc_ticket t1 paris: web loss-policy=stop", (*line).ticket),
		{
			"modgroup", "ID add RESOURCE [before|after RESOURCE] | remove RESOURCE", "Add, reorder or remove a member of a group",
			"modgroup web add extra before www", (*line).modgroup,
		},
		{"ungroup", "ID…", "Remove a group but keep its members running", "ungroup web", (*line).ungroup},
		statement("bundle", "Show alternatives to bundles, which are not supported", "bundle b podman image=app", nil),
		statement("monitor", "Add a monitor operation", "monitor web 10s:20s", (*line).monitor),
		statement("alert", "Run a script when cluster events occur", "alert log /usr/local/bin/note select fencing to /var/log/fenced", (*line).alert),
		statement("role", "Add a role with Pacemaker-style permissions", "role watcher read xpath:/cib", (*line).role),
		statement("acl_target", "Assign roles to a user: look, operate, configure, all, or a custom role", "acl_target nagios look", (*line).subject),
		statement("acl_group", "Assign roles to a group: look, operate, configure, all, or a custom role", "acl_group oncall operate", (*line).subject),
	}
}

// statement is a command whose words package crmtext parses.
func statement(name, help, example string, apply func(*line) error) Command {
	return Command{name, crmtext.Usage(name), help, example, func(l *line) (err error) {
		if l.Statement, err = crmtext.Parse(append([]string{name}, l.words...)); err != nil {
			return err
		}
		if l.ID != "" && l.exists(l.ID) {
			return &ExistsError{l.ID}
		}
		l.notes = append(l.notes, l.Notes...)
		return apply(l)
	}}
}

// Refused says that a line of this kind is answered, and never taken: lists leave it out.
func (c Command) Refused() bool { return c.Name == "bundle" }

// Find finds a command by name; "master" and "simple" names that crmsh takes
// are taken too.
func Find(name string) (Command, bool) {
	name, _ = crmtext.Keyword(name)
	return lists.Find(Commands(), func(c Command) bool { return c.Name == name })
}

// ExistsError says that a name is taken.
type ExistsError struct{ Name string }

// Error names it.
func (e *ExistsError) Error() string {
	return fmt.Sprintf("%q already exists: change it with 'set' or 'edit', or delete it first", e.Name)
}

// Apply carries out one line, given as words, on a set of documents. The notes
// are sentences about what else was touched.
func Apply(set config.Set, words []string) (out config.Set, notes []string, err error) {
	if len(words) == 0 {
		return set, nil, nil
	}
	c, ok := Find(words[0])
	if !ok {
		return set, nil, fmt.Errorf("unknown configuration command %q", words[0])
	}
	l := &line{command: c, words: words[1:], set: set}
	if err := c.apply(l); err != nil {
		return set, nil, fmt.Errorf("%s: %w", c.Name, err)
	}
	return l.set, l.notes, nil
}

// line is one line on its way into the documents.
type line struct {
	*crmtext.Statement // nil for modgroup and ungroup

	command Command
	words   model.Words
	set     config.Set
	notes   []string
}

func (l *line) usage() error {
	return fmt.Errorf("usage: %s %s", l.command.Name, l.command.Args)
}

func (l *line) exists(id string) bool {
	_, _, err := config.Source(l.set, id)
	return err == nil
}

func (l *line) add(b *block) (err error) {
	l.set, err = config.AddBlock(l.set, "", b.text())
	return err
}

// Split divides a line into words. Quotes and backslashes work as in a POSIX shell,
// also in the middle of a word: node_list="n1 n2". A "#" at the beginning of a word
// starts a comment, unless a lower-case letter follows, as in rules (#uname).
func Split(text string) ([]string, error) {
	words, _, err := crmtext.Split(text)
	return words, err
}
