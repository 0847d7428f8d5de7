package pcs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Reader applies pcs commands to a cluster.
type Reader struct {
	Cluster *model.Cluster

	// Agents supplies the default operations that pcs takes from an agent's
	// metadata. It may be nil.
	Agents config.AgentCatalog

	files map[string]bool // the working files that the commands have named
}

// call is one command after the words that name it.
type call struct {
	*Reader
	model.Words
	flags map[string]string
	noun  string // "resource", "stonith", "constraint" …
	typed string // the whole command, without secrets
}

// commands are found by their longest matching name. "stonith" also has the
// commands of "resource", and "remove" is the same as "delete".
var commands = map[string]func(*call) error{
	"resource create":       (*call).create,
	"resource update":       (*call).update,
	"resource meta":         (*call).meta,
	"resource utilization":  (*call).utilization,
	"resource delete":       (*call).deleteResources,
	"resource enable":       (*call).enable,
	"resource disable":      setMeta("target-role", "Stopped"),
	"resource manage":       setMeta("is-managed", ""),
	"resource unmanage":     (*call).unmanage,
	"resource op add":       (*call).addOp,
	"resource op delete":    (*call).deleteOp,
	"resource op defaults":  defaults(hclindex.OpDefaults),
	"resource defaults":     defaults(hclindex.ResourceDefaults),
	"resource group add":    (*call).groupAdd,
	"resource group delete": (*call).ungroup,
	"resource ungroup":      (*call).ungroup,
	"resource clone":        cloneAs("clone"),
	"resource promotable":   cloneAs("promotable"),
	"resource master":       (*call).master,
	"resource unclone":      (*call).unclone,
	"resource move":         operates("crm resource move"),
	"resource ban":          operates("crm resource ban"),
	"resource bundle":       absent("bundles: " + config.InsteadOfBundles),

	"resource move-with-constraint": operates("crm resource prefer"),

	"stonith level add":   (*call).addLevel,
	"stonith level clear": func(c *call) error { c.Cluster.Config.FencingLevels = nil; return nil },
	"stonith sbd enable":  (*call).enableSBD,

	"constraint location":          (*call).location,
	"constraint location add":      (*call).locationAdd,
	"constraint location delete":   (*call).deleteObjects,
	"constraint colocation add":    (*call).colocation,
	"constraint colocation set":    (*call).colocationSets,
	"constraint colocation delete": (*call).deleteColocation,
	"constraint order":             (*call).order,
	"constraint order set":         (*call).orderSets,
	"constraint order delete":      (*call).deleteOrders,
	"constraint ticket add":        (*call).ticket,
	"constraint ticket set":        (*call).ticketSets,
	"constraint rule add":          (*call).addRule,
	"constraint delete":            (*call).deleteObjects,

	"property set":   defaults(hclindex.Options),
	"property unset": (*call).unsetProperties,

	"node attribute":     nodeValues(func(n *policy.Node) *[]policy.NVSet { return &n.Attributes }),
	"node utilization":   nodeValues(func(n *policy.Node) *[]policy.NVSet { return &n.Utilization }),
	"node standby":       operates("crm node standby"),
	"node unstandby":     operates("crm node online"),
	"node maintenance":   operates("crm node maintenance"),
	"node unmaintenance": operates("crm node ready"),
	"cluster standby":    operates("crm node standby"),
	"cluster unstandby":  operates("crm node online"),

	"cluster setup":          (*call).setup,
	"cluster config update":  (*call).corosyncOptions,
	"cluster node add":       (*call).addNodes,
	"cluster node add-guest": absent("guest nodes: add the machine as a full node with 'crm cluster join'"),
	"quorum update":          (*call).corosyncOptions,
	"quorum device add":      func(c *call) error { c.Rest(); c.Cluster.NeedsWitness("quorum device"); return nil },

	"cluster node add-remote":    (*call).addRemote,
	"cluster node delete-remote": (*call).deleteRemote,
	"cluster node remove-remote": (*call).deleteRemote,

	"tag create":          (*call).tag,
	"tag delete":          (*call).deleteObjects,
	"alert create":        (*call).alert,
	"alert delete":        (*call).deleteObjects,
	"alert recipient add": (*call).recipient,
	"acl":                 leftOut("write acl blocks instead: see 'crm access --help'"),
	"booth":               leftOut("booth is not supported: move tickets manually with 'crm ticket'"),
}

// passive matches the commands that leave the configuration as it is.
var passive = model.Pattern(`^(` +
	`(status|host|pcsd|client|qdevice|help|config (show|backup)) ` +
	`|cluster (auth|start|stop|enable|disable|destroy|kill|sync|reload|verify|report|cib|cib-push|cib-upgrade|push|pcsd-status|corosync) ` +
	`|(resource|stonith) (cleanup|refresh|restart|clear|failcount|relocate|relations|standards|providers|agents|debug-\w+|fence|confirm|history) ` +
	`|stonith (level verify|sbd (device|watchdog)) |quorum (expected-votes|unblock) ` +
	`|((resource|stonith|constraint|property|cluster|quorum|alert|tag|acl|config|location|colocation|order|ticket|group|level|sbd|device|op|defaults) )+` +
	`((show|list|status|config|describe|ref) |$))`)

// Command carries out the words after "pcs", and reports whether they are a change.
func (r *Reader) Command(args []string) (changed bool, err error) {
	words, flags, err := splitFlags(args)
	c := &call{Reader: r, flags: flags, typed: "pcs " + secretive.Command(words)}
	line := strings.Join(words, " ") + " "
	if c.workingFiles(words); isPassive(words, flags) {
		return false, nil
	}
	if err != nil && !strings.HasPrefix(line, "cluster setup ") { // pcs 0.9 has a flag for each option of Corosync
		return true, err
	}
	c.noun = words[0]
	for n := min(3, len(words)); n > 0; n-- {
		name := strings.Join(words[:n], " ")
		if run := find(name); run != nil {
			c.Words = words[n:]
			if err := cmp.Or(run(c), c.Done()); err != nil {
				return true, fmt.Errorf("pcs %s: %w", name, err)
			}
			return true, nil
		}
	}
	return true, unknown(words)
}

func isPassive(words []string, flags map[string]string) bool {
	c, line := call{flags: flags}, strings.Join(words, " ")+" "
	return len(words) == 0 || c.has("help") || c.has("simulate") || passive().MatchString(line) && !strings.HasPrefix(line, "cluster config update ")
}

// Changes reports whether the words after "pcs" are a command that changes a configuration.
func Changes(args []string) bool {
	words, flags, _ := splitFlags(args)
	for n := min(3, len(words)); n > 0 && !isPassive(words, flags); n-- {
		if find(strings.Join(words[:n], " ")) != nil {
			return true
		}
	}
	return len(words) > 1 && words[0] == "cluster" && words[1] == "cib-push"
}

// workingFiles remarks on a CIB that is pushed without having been made by the script.
func (c *call) workingFiles(words model.Words) {
	if c.files == nil {
		c.files = map[string]bool{}
	}
	c.files[path.Base(c.flags["f"])] = true
	if !words.Take("cluster") {
		return
	}
	if words.Take("cib") {
		c.files[path.Base(words.Peek())] = true
	} else if words.Take("cib-push") && !slices.ContainsFunc(words, func(word string) bool { return c.files[path.Base(word)] }) {
		c.Cluster.Remark("", "the file that is pushed here is left out, because no pcs command in the script created it; import that file too:", "crm import FILE "+c.Cluster.At.File)
	}
}

// Pairs consumes NAME=VALUE words. pcs 0.9 takes the last of two values, and later versions refuse them.
func (c *call) Pairs(names ...string) []policy.Pair {
	pairs := c.Words.Pairs(names...)
	for _, text := range model.Twice(pairs) {
		c.Cluster.Remark("", text, "")
	}
	return pairs
}

// Fill consumes NAME=VALUE words as long as their names are among the fields.
func (c *call) Fill(fields model.Fields) {
	for _, p := range c.Pairs(slices.Collect(maps.Keys(fields))...) {
		*fields[p.Name] = p.Value
	}
}

// skipStray skips a word that is no NAME=VALUE, as pcs does after some commands. It reports whether there was one.
func (c *call) skipStray() bool {
	if !c.More() || c.AtPair() {
		return false
	}
	c.Cluster.Remark("", fmt.Sprintf("the word %q is skipped because it is not of the form NAME=VALUE; pcs skips it too", secretive.Remark(c.Next())), "")
	return true
}

func find(name string) func(*call) error {
	if start, ok := strings.CutSuffix(name, " remove"); ok {
		name = start + " delete"
	}
	if rest, ok := strings.CutPrefix(name, "stonith "); ok && commands[name] == nil {
		name = "resource " + rest
	}
	return commands[name]
}

func unknown(words []string) error {
	hint := ""
	for n := min(3, len(words)); n > 1 && hint == ""; n-- {
		name := strings.Join(words[:n], " ")
		if near := nearest.Name(name, slices.Sorted(maps.Keys(commands))); near != "" && nearest.Distance(name, near) <= 2 {
			hint = ": did you mean 'pcs " + near + "'?"
		}
	}
	return fmt.Errorf("'pcs %s' is not a command that can be imported%s", secretive.Command(words[:min(3, len(words))]), hint)
}

var (
	valueFlags = []string{
		"f", "u", "p", "group", "before", "after", "name", "node", "request-timeout", "corosync_conf", "device", "watchdog",
		"transport", "rrpmode", "token", "token_coefficient", "join", "consensus", "miss_count_const", "fail_recv_const", "encryption",
		"addr0", "addr1", "mcast0", "mcast1", "mcastport0", "mcastport1", "ttl0", "ttl1",
	}
	switches = []string{
		"force", "yes", "wait", "debug", "disabled", "no-default-ops", "agent-validation", "future", "all", "promoted", "safe", "brief",
		"strict", "no-strict", "autocorrect", "start", "enable", "skip-offline", "no-watchdog-validation",
		"monitor", "full", "autodelete", "local", "overwrite", "no-expire-check", "no-keys-sync", "no-cluster-uuid", "no-stop",
	}
)

// splitFlags separates flags from words. Negative scores are words, and so are the
// flags of pcs 0.9 that later became words.
func splitFlags(args model.Words) (words []string, flags map[string]string, err error) {
	flags = map[string]string{}
	for args.More() {
		arg := args.Next()
		_, score := model.Score(arg)
		name, value, joined := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		switch {
		case arg == "--":
		case score || !strings.HasPrefix(arg, "-"):
			words = append(words, arg)
		case arg == "--clone" || arg == "--master":
			words, flags[name] = append(words, name), ""
		case slices.Contains(valueFlags, name) && !joined:
			flags[name] = args.Next()
		default:
			flags[name] = value
			if !slices.Contains(valueFlags, name) && !slices.Contains(switches, name) {
				err = fmt.Errorf("pcs: the flag --%s is not understood", name)
			}
		}
	}
	return words, flags, err
}

func (c *call) has(flag string) bool {
	_, ok := c.flags[flag]
	return ok
}

func usage(form string) error { return errors.New("expected " + form) }

// unmanage leaves resources alone. With --monitor pcs also disables their monitors.
func (c *call) unmanage() error {
	names := c.Rest()
	if c.has("monitor") {
		for _, name := range names {
			c.Cluster.Remark(name, "the resource is unmanaged, but its monitors keep running despite --monitor; to stop them too:", "crm resource maintenance "+name+" on")
		}
	}
	return c.Cluster.SetMeta(names, "is-managed", "false")
}

// operates is a command for a running cluster, which has no place in a configuration.
func operates(instead string) func(*call) error {
	return func(c *call) error {
		c.Cluster.Remark("", "'"+c.typed+"' acts on a running cluster, and is left out; if you still need its effect, run:",
			instead+" "+cmp.Or(strings.Join(c.Names("master"), " "), "NODE"))
		c.Rest()
		return nil
	}
}

func leftOut(why string) func(*call) error {
	return func(c *call) error {
		c.Cluster.Remark("", "'"+c.typed+"' is left out: "+why, "")
		c.Rest()
		return nil
	}
}

func absent(what string) func(*call) error {
	return func(*call) error { return errors.New("this version does not have " + what) }
}
