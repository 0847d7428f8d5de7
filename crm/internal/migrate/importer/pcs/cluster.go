package pcs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// setup reads "NAME NODE [addr=IP]…" or, as pcs 0.9 has it, "--name NAME NODE[,IP]…".
func (c *call) setup() error {
	name := c.flags["name"]
	if name == "" {
		name = c.Next()
	}
	if !c.More() {
		return usage("NAME NODE [addr=ADDRESS]…")
	}
	c.flags["cluster_name"] = name
	for _, flag := range slices.Sorted(maps.Keys(c.flags)) {
		if err := c.Cluster.SetCorosync(flag, c.flags[flag]); err != nil {
			return err
		}
	}
	return cmp.Or(c.addNodes(), c.corosyncOptions())
}

var corosyncSections = []string{"transport", "knet", "udp", "udpu", "link", "compression", "crypto", "totem", "quorum"}

func (c *call) addNodes() error {
	for c.More() && !c.AtPair() && !c.At(corosyncSections...) {
		names := strings.Split(c.Next(), ",")
		var addresses []string
		if len(names) > 1 {
			addresses = names
		}
		for _, p := range c.Words.Pairs("addr", "watchdog", "device") {
			if p.Name == "addr" {
				addresses = append(addresses, p.Value)
			}
		}
		c.Cluster.AddMember(names[0], addresses)
	}
	return nil
}

func (c *call) corosyncOptions() error {
	for c.Take(corosyncSections...) || c.AtPair() {
		for _, p := range c.Pairs() {
			if err := c.Cluster.SetCorosync(p.Name, p.Value); err != nil {
				return err
			}
		}
	}
	return nil
}

// defaults sets cluster options or defaults.
func defaults(section string) func(*call) error {
	return func(c *call) error {
		if c.has("node") { // pcs 0.9 set node attributes this way
			model.Update(&c.Cluster.Node(c.flags["node"]).Attributes, c.Pairs()...)
			return nil
		}
		var s policy.NVSet
		if c.Take("set") {
			if !c.Take("create") {
				return usage("set create [id=ID] meta NAME=VALUE… [rule EXPRESSION]")
			}
			c.Fill(model.Fields{"id": &s.ID, "score": &s.Score})
		}
		c.Take("update", "meta")
		s.Pairs = c.Pairs()
		if c.Take("rule") {
			s.Rules = make([]policy.Rule, 1)
			if err := c.rule(&s.Rules[0]); err != nil {
				return err
			}
		}
		c.Cluster.Set(section, s)
		return nil
	}
}

func (c *call) unsetProperties() error {
	for i := range c.Words {
		c.Words[i] += "="
	}
	return defaults(hclindex.Options)(c)
}

func nodeValues(sets func(*policy.Node) *[]policy.NVSet) func(*call) error {
	return func(c *call) error {
		if name := c.Next(); c.AtPair() {
			model.Update(sets(c.Cluster.Node(name)), c.Pairs()...)
		}
		return nil
	}
}

func (c *call) addLevel() error {
	index, err := strconv.Atoi(c.Next())
	if err != nil || index < 1 || index > 9 || len(c.Words) < 2 {
		return usage("LEVEL TARGET DEVICE…, with a level from 1 to 9")
	}
	l := policy.FenceLevel{Index: index}
	switch kind, target, _ := strings.Cut(c.Next(), "%"); kind {
	case "regexp":
		l.TargetPattern = target
	case "attrib":
		l.TargetAttribute, l.TargetValue, _ = strings.Cut(target, "=")
	default:
		l.Target = cmp.Or(target, kind)
	}
	l.Devices = model.List(strings.Join(c.Rest(), " "))
	c.Cluster.AddLevel(l)
	return nil
}

func (c *call) enableSBD() error {
	devices := model.List(c.flags["device"])
	for _, p := range c.Words.Pairs() {
		if device, _, _ := strings.Cut(p.Value, "@"); p.Name == "device" && !slices.Contains(devices, device) {
			devices = append(devices, device)
		}
	}
	c.Cluster.SetSBD(devices)
	return nil
}

func (c *call) tag() error {
	if len(c.Words) < 2 {
		return usage("TAG ID…")
	}
	t := policy.Tag{ID: c.Next(), Members: c.Names()}
	c.Cluster.Config.Tags = append(c.Cluster.Config.Tags, t)
	return c.Cluster.Define(t.ID)
}

func (c *call) deleteObjects() error {
	for _, id := range c.Rest() {
		c.Cluster.Delete(id)
	}
	return nil
}

func (c *call) alert() error {
	a := config.Alert{Name: c.Cluster.FreeID("alert"), Kind: "script"}
	if c.Fill(model.Fields{"id": &a.Name, "path": &a.Path, "description": &a.Description}); a.Path == "" {
		return usage("path=PATH [id=ID]")
	}
	a.Params, a.Meta = c.alertSets()
	c.Cluster.Alerts = append(c.Cluster.Alerts, a)
	return c.Cluster.Define(a.Name)
}

func (c *call) recipient() error {
	name := c.Next()
	i := slices.IndexFunc(c.Cluster.Alerts, func(a config.Alert) bool { return a.Name == name })
	if i < 0 {
		return fmt.Errorf("the input defines no alert %q", name)
	}
	var r config.Recipient
	if c.Fill(model.Fields{"id": new(string), "value": &r.Value, "description": &r.Description}); r.Value == "" {
		return usage("ALERT value=RECIPIENT")
	}
	r.Params, r.Meta = c.alertSets()
	c.Cluster.Alerts[i].Recipients = append(c.Cluster.Alerts[i].Recipients, r)
	return nil
}

func (c *call) alertSets() (params, meta map[string]string) {
	pairs := map[string][]policy.Pair{}
	for c.At("options", "meta") {
		kind := strings.ToLower(c.Next())
		pairs[kind] = append(pairs[kind], c.Pairs()...)
	}
	return model.Map(pairs["options"]), model.Map(pairs["meta"])
}
