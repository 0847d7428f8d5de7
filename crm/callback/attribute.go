package callback

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// attributeCall is what a command line of crm_attribute asks for.
type attributeCall struct {
	*call
	api.Attribute
	promotion, lifetime, section, setName, other string
	quiet                                        bool
}

// crmAttribute is crm_attribute(8).
func crmAttribute(ctx context.Context, c *call) error {
	a := &attributeCall{call: c}
	f := c.flags
	f.StringVarP(&a.Name, "name", "n", "", "the attribute")
	f.StringVarP(&a.promotion, "promotion", "p", "", "use the promotion score of this resource (default: the calling agent's resource)")
	f.Lookup("promotion").NoOptDefVal = "-"
	f.StringVarP(&a.Node, "node", "N", "", "the node")
	f.StringVarP(&a.lifetime, "lifetime", "l", "", "reboot or forever")
	f.StringVarP(&a.section, "type", "t", "", "the CIB section: nodes, status, crm_config, rsc_defaults or op_defaults")
	value := f.StringP("update", "v", "", "set the attribute to this value")
	f.BoolP("query", "G", false, "print the attribute's value (default action)")
	remove := f.BoolP("delete", "D", false, "delete the attribute")
	f.BoolVarP(&a.quiet, "quiet", "q", false, "print only the value")
	f.BoolVarP(&a.quiet, "Quiet", "Q", false, "the same as --quiet")
	f.StringVarP(&a.other, "default", "d", "", "the value to print if the attribute is not set")
	f.StringVarP(&a.setName, "set-name", "s", "", "with crm_config: use a cluster attribute instead of a cluster option")
	f.BoolVarP(&a.Utilization, "utilization", "z", false, "use a utilization attribute (a capacity of the node)")
	c.replaced("specify one attribute with --name; crm_mon -A lists the node attributes", "pattern P=", "id i=")
	if err := c.parseFlags(); err != nil {
		return err
	}
	if a.promotion == "-" && f.NArg() == 1 && !c.byAgent() { // pflag takes an optional value only behind "="
		a.promotion = f.Arg(0)
	} else if err := c.refuseWords(); err != nil {
		return err
	}
	if err := a.resolve(ctx); err != nil {
		return err
	}
	if f.Changed("update") {
		a.Value = value
	} else if !*remove {
		return a.query(ctx)
	}
	return a.store(ctx)
}

// resolve works out which attribute the flags mean, and completes the section.
func (a *attributeCall) resolve(ctx context.Context) (err error) {
	switch {
	case !slices.Contains([]string{"", "nodes", "status", "crm_config", "rsc_defaults", "op_defaults"}, a.section):
		return usage("attributes in the section " + a.section + " are not supported")
	case a.lifetime != "" && a.lifetime != "reboot" && a.lifetime != "forever":
		return usage("the lifetime must be reboot or forever")
	case a.promotion == "-" && a.env("OCF_RESOURCE_INSTANCE") == "":
		return usage("--promotion needs a resource name unless it is called by an agent")
	case a.promotion == "-":
		a.Name = "master-" + a.env("OCF_RESOURCE_INSTANCE")
	case a.promotion != "":
		a.Name = "master-" + a.promotion
	case a.Name == "":
		return usage("specify an attribute with --name; crm_mon -A lists the node attributes")
	}
	if a.section == "" && !a.Utilization && a.Node == "" && a.promotion == "" && a.lifetime == "" {
		a.section = "crm_config"
	}
	if a.section == "crm_config" || defaultsPath[a.section] != "" {
		a.Node = ""
		return nil
	}
	a.Lasting = a.lifetime == "forever" || a.lifetime == "" && a.promotion == "" && a.section != "status"
	a.section = map[bool]string{true: "nodes", false: "status"}[a.Lasting]
	if a.Node == "" {
		ctx, cancel := context.WithTimeout(ctx, answerLimit)
		defer cancel()
		a.Node, err = a.self(ctx)
	}
	return err
}

// defaultsPath is where 'crm configure set' has the sections of defaults.
var defaultsPath = map[string]string{"rsc_defaults": "defaults.resource.", "op_defaults": "defaults.op."}

// optionName is the form of all cluster options: "no-quorum-policy". What agents keep beside
// them is named after a resource: "db_REPL_INFO".
var optionName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-z]+(-[a-z]+)+$`) })

func (a *attributeCall) isOption() bool {
	return a.section == "crm_config" && !a.byAgent() && optionName().MatchString(a.Name) && (a.setName == "" || a.setName == "cib-bootstrap-options")
}

// isSwitch says whether it is one of the node attributes that 'crm node' sets.
func (a *attributeCall) isSwitch() bool {
	return a.Node != "" && !a.Utilization && !a.byAgent() && (a.Name == "standby" || a.Name == "maintenance")
}

func (a *attributeCall) store(ctx context.Context) error {
	value := *cmp.Or(a.Value, new(""))
	switch {
	case a.isSwitch():
		return a.switchNode(ctx, a.Node, a.Name, cmp.Or(value, "off"), !a.Lasting)
	case a.isOption(), a.section == "crm_config" && a.Value == nil && !a.byAgent(): // an imported value would show again
		return a.setProperties(ctx, []setting{{a.Name, value}})
	case defaultsPath[a.section] != "" && a.byAgent():
		return usage("defaults are part of the configuration: use 'crm configure edit'")
	case defaultsPath[a.section] != "":
		return a.setDefaults(ctx, a.section, []setting{{a.Name, value}})
	}
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	return a.setOfNode(ctx, a.Attribute)
}

func (a *attributeCall) query(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	value, err := a.lookUp(ctx)
	switch {
	case err != nil:
		return err
	case value == nil && a.flags.Changed("default"):
		value = &a.other
	case value == nil:
		return missing{}
	}
	a.printValue(a.quiet, a.section, a.Name, *value)
	return nil
}

// lookUp finds the value; nil if there is none.
func (a *attributeCall) lookUp(ctx context.Context) (*string, error) {
	if a.isOption() || a.isSwitch() || defaultsPath[a.section] != "" {
		v, err := a.snapshot(ctx)
		if err != nil {
			return nil, err
		}
		values := v.defaults(a.section)
		if asked := v.state.Settings.Nodes[a.Node]; a.isOption() {
			values = v.properties()
		} else if a.Name == "standby" && (a.Lasting && asked.Standby || !a.Lasting && asked.StandbyReboot) || a.Name == "maintenance" && a.Lasting && asked.Maintenance {
			return new("on"), nil
		}
		if value, ok := values[cmp.Or(olderNames[a.Name], a.Name)]; ok {
			return &value, nil
		}
		if !a.isSwitch() {
			return nil, nil
		}
	}
	got, err := a.daemon.Attribute(ctx, a.Attribute)
	if err != nil {
		return nil, err
	}
	return got.Value, nil
}

func (c *call) printValue(quiet bool, scope, name, value string) {
	if quiet {
		fmt.Fprintln(c.out, value)
		return
	}
	fmt.Fprintf(c.out, "scope=%s  name=%s value=%s\n", scope, name, value)
}

func (c *call) set(ctx context.Context, a api.Attribute) error {
	_, err := c.daemon.SetAttribute(ctx, a)
	return err
}

// crmMaster is crm_master(8), the older way to say crm_attribute --promotion.
func crmMaster(ctx context.Context, c *call) error {
	c.args = append([]string{"--promotion"}, c.args...)
	return crmAttribute(ctx, c)
}

// attrdUpdater is attrd_updater(8). A delay belongs to one change, and is not kept for the next.
func attrdUpdater(ctx context.Context, c *call) error {
	f := c.flags
	name := f.StringP("name", "n", "", "the attribute; default $HOLDFAST_ATTRIBUTE")
	node := f.StringP("node", "N", "", "the node (default: this node)")
	update := f.StringP("update", "U", "", "set the attribute to this value")
	old := f.StringP("value", "v", "", "the same as --update")
	both := f.StringP("update-both", "B", "", "the same as --update")
	query := f.BoolP("query", "Q", false, "print the attribute's value")
	all := f.BoolP("all", "A", false, "on all nodes")
	remove := f.BoolP("delete", "D", false, "delete the attribute")
	delay := f.StringP("delay", "d", "", "wait this long before applying the change; a change that is reverted during the wait is discarded")
	c.needless("all values are replicated to every node", "refresh R")
	c.needless("specify --delay with each change", "update-delay Y")
	c.needless("Holdfast treats all transient attributes the same way", "set s=", "section S=", "lifetime l=", "private p", "quiet q")
	if err := c.parse(); err != nil {
		return err
	}
	*name = cmp.Or(*name, c.env("HOLDFAST_ATTRIBUTE")) // for a name that must not show in the list of processes
	var value *string
	for flag, given := range map[string]*string{"update": update, "value": old, "update-both": both} {
		if f.Changed(flag) {
			value = given
		}
	}
	idle := value == nil && !*remove && !*query
	switch {
	case idle && f.Changed("refresh"):
		_, err := c.members(ctx) // there is nothing to repeat
		return err
	case *name == "":
		return usage("specify an attribute with --name")
	case idle && !c.byAgent():
		return usage("specify --update, --query or --delete; delays are not stored, so specify --delay with each change")
	case idle:
		return nil
	}
	wait, err := fencing.ParseDuration(cmp.Or(*delay, "0"))
	if err != nil {
		return usage("--delay: " + err.Error())
	}
	a := api.Attribute{Name: *name, Node: *node, Value: value, DelayMS: wait.Milliseconds()}
	return c.transient(ctx, a, value != nil || *remove, *all)
}

// setOfNode stores an attribute as Pacemaker's commands mean it: "value++" and "value+=N" add to it.
func (c *call) setOfNode(ctx context.Context, a api.Attribute) error {
	if a.Node != "" && a.Value != nil {
		if add, ok := increment(*a.Value); ok {
			a.Value, a.Add = nil, &add
		}
	}
	err := c.set(ctx, a)
	// During an upgrade the daemon may be older than this program. An agent must not fail for that.
	if a.DelayMS != 0 && lacksDelay(err) {
		a.DelayMS = 0
		return c.set(ctx, a)
	}
	return err
}

func increment(value string) (int64, bool) {
	if value == "value++" {
		return 1, true
	}
	amount, found := strings.CutPrefix(value, "value+=")
	n, err := strconv.ParseInt(amount, 10, 64)
	return n, found && err == nil
}

// transient stores or prints an attribute until the next boot; without a node, of this one.
func (c *call) transient(ctx context.Context, a api.Attribute, store, all bool) (err error) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	if a.Node == "" {
		if a.Node, err = c.self(ctx); err != nil {
			return err
		}
	}
	if store {
		return c.setOfNode(ctx, a)
	}
	return c.printAttribute(ctx, a, all)
}

func (c *call) printAttribute(ctx context.Context, a api.Attribute, all bool) error {
	nodes := []string{a.Node}
	if all {
		cluster, err := c.daemon.Cluster(ctx)
		if err != nil {
			return err
		}
		nodes = lists.Map(cluster.Members, memberName)
	}
	found := false
	for _, node := range nodes {
		got, err := c.daemon.LatestAttribute(ctx, node, a.Name)
		if err != nil {
			return err
		}
		if got.Value != nil {
			found = true
			fmt.Fprintf(c.out, "name=%q host=%q value=%q\n", a.Name, node, *got.Value)
		}
	}
	if !found {
		return missing{}
	}
	return nil
}
