package policy

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// configLine reads a line of a fixture that changes the configuration, and reports whether the line is one.
func (f *fixture) configLine(w []string) (known bool, err error) {
	switch w[0] {
	case "option":
		f.cfg.Options = addPairs(f.cfg.Options, w[1:])
	case "defaults":
		f.cfg.ResourceDefaults = addPairs(f.cfg.ResourceDefaults, w[1:])
	case "configured":
		n := f.configuredNode(w[1])
		n.Attributes = addPairs(n.Attributes, w[2:])
	case "capacity":
		n := f.configuredNode(w[1])
		n.Utilization = addPairs(n.Utilization, w[2:])
	case "fencer":
		f.cfg.Resources = append(f.cfg.Resources, primitiveOf(w[1], append([]string{"agent=:fence_test", "class=stonith"}, w[2:]...)))
		err = f.events(w[1], f.st.Nodes[0].ID, "start")
	case "template":
		r := primitiveOf(w[1], w[2:])
		r.Kind = Template
		f.cfg.Templates = append(f.cfg.Templates, r)
	case "primitive":
		f.cfg.Resources = append(f.cfg.Resources, primitiveOf(w[1], w[2:]))
	case "remote":
		f.cfg.Resources = append(f.cfg.Resources, primitiveOf(w[1], append([]string{"agent=pacemaker:remote"}, w[2:]...)))
	case "group", "clone", "bundle":
		err = f.collective(w)
	case "set":
		r := findResource(f.cfg.Resources, w[1])
		if r == nil {
			return true, fmt.Errorf("there is no resource %q above", w[1])
		}
		setWords(r, w[2:])
	case "remove":
		f.cfg.Resources = slices.DeleteFunc(f.cfg.Resources, func(r Resource) bool { return r.ID == w[1] })
	case "values":
		err = f.values(w)
	case "tag":
		f.cfg.Tags = append(f.cfg.Tags, Tag{ID: w[1], Members: w[2:]})
	case "location":
		f.location(w)
	case "colocation":
		f.colocation(w)
	case "spread":
		f.spread(w[1], w[2:len(w)-1], w[len(w)-1])
	case "order":
		f.order(w)
	case "ticket":
		f.ticket(w)
	case "config":
		err = f.rawConfig(strings.Join(w[1:], " "))
	default:
		return false, nil
	}
	return true, err
}

// configuredNode finds a node of the configuration, and adds the node if necessary.
func (f *fixture) configuredNode(name string) *Node {
	i := slices.IndexFunc(f.cfg.Nodes, func(n Node) bool { return n.Name == name })
	if i < 0 {
		i = len(f.cfg.Nodes)
		f.cfg.Nodes = append(f.cfg.Nodes, Node{ID: name, Name: name})
	}
	return &f.cfg.Nodes[i]
}

func findResource(list []Resource, id string) *Resource {
	for i := range list {
		if list[i].ID == id {
			return &list[i]
		}
		if r := findResource(list[i].Children, id); r != nil {
			return r
		}
	}
	return nil
}

func primitiveOf(id string, words []string) Resource {
	r := Resource{ID: id, Kind: Primitive, Class: "ocf", Provider: "test", Type: "Dummy"}
	setWords(&r, words)
	return r
}

func setWords(r *Resource, words []string) {
	for _, p := range nameValues(words) {
		head, tail, dotted := strings.Cut(p.Name, ".")
		switch {
		case p.Name == "class":
			r.Class, r.Provider = p.Value, ""
		case p.Name == "agent":
			r.Provider, r.Type, _ = strings.Cut(p.Value, ":")
		case p.Name == "template":
			r.Template = p.Value
		case head == "param" && dotted:
			r.Params = addPairs(r.Params, []string{tail + "=" + p.Value})
		case head == "utilization" && dotted:
			r.Utilization = addPairs(r.Utilization, []string{tail + "=" + p.Value})
		case tail == "interval", !dotted && (head == "check" || strings.HasPrefix(head, "monitor")):
			operationOf(r, head).Interval = p.Value
		case dotted:
			op := operationOf(r, head)
			op.Attributes = withPair(op.Attributes, Pair{Name: tail, Value: p.Value})
		default:
			r.Meta = addPairs(r.Meta, []string{p.Name + "=" + p.Value})
		}
	}
}

// operationOf finds or adds an operation. "monitor-ROLE" is the monitor of a role, and "check" is a health check.
func operationOf(r *Resource, word string) *Op {
	id := r.ID + "-" + word
	if i := slices.IndexFunc(r.Operations.List, func(op Op) bool { return op.ID == id }); i >= 0 {
		return &r.Operations.List[i]
	}
	op := Op{ID: id, Name: word, Interval: "0"}
	if role, ok := strings.CutPrefix(word, "monitor-"); ok {
		op.Name, op.Attributes = TaskMonitor, pairs("role", strings.ToUpper(role[:1])+role[1:])
	}
	if word == "check" {
		op.Name, op.Params = TaskMonitor, []NVSet{{Pairs: pairs(CheckParameter, "tcp")}}
	}
	r.Operations.List = append(r.Operations.List, op)
	return &r.Operations.List[len(r.Operations.List)-1]
}

// collective wraps resources from above into a group, clone or bundle.
func (f *fixture) collective(w []string) error {
	c := Resource{ID: w[1], Kind: Kind(w[0])}
	members, options := splitOptions(w[2:])
	if c.Kind == Bundle {
		c.Bundle, options = f.bundle(options)
	}
	for _, p := range options {
		setWords(&c, []string{p.Name + "=" + p.Value})
	}
	for _, name := range members {
		i := slices.IndexFunc(f.cfg.Resources, func(r Resource) bool { return r.ID == name })
		if i < 0 {
			return fmt.Errorf("there is no resource %q above", name)
		}
		c.Children = append(c.Children, f.cfg.Resources[i])
		f.cfg.Resources = slices.Delete(f.cfg.Resources, i, i+1)
	}
	f.cfg.Resources = append(f.cfg.Resources, c)
	return nil
}

// bundle reads the settings of a bundle's container and network, port=80[:8080], ports=RANGE, and
// mount=SOURCE:TARGET[:OPTIONS] or mount-root=…. It returns the other options.
func (f *fixture) bundle(options []Pair) (spec *BundleSpec, others []Pair) {
	spec = &BundleSpec{Runtime: "podman"}
	for _, p := range options {
		part := append(strings.Split(p.Value, ":"), "", "")
		switch p.Name {
		case "runtime":
			spec.Runtime = p.Value
		case "image", "replicas", "replicas-per-host", "promoted-max", "masters", "run-command", "network", "options":
			spec.Container = append(spec.Container, p)
		case "ip-range-start", "host-netmask", "host-interface", "control-port", "add-host":
			spec.Network = append(spec.Network, p)
		case "port":
			spec.PortMappings = append(spec.PortMappings, BundlePort{Port: part[0], InternalPort: part[1]})
		case "ports":
			spec.PortMappings = append(spec.PortMappings, BundlePort{Range: p.Value})
		case "mount":
			spec.Storage = append(spec.Storage, BundleStorage{SourceDir: part[0], TargetDir: part[1], Options: part[2]})
		case "mount-root":
			spec.Storage = append(spec.Storage, BundleStorage{SourceDirRoot: part[0], TargetDir: part[1], Options: part[2]})
		default:
			others = append(others, p)
		}
	}
	return spec, others
}

// values adds a set of values to options, defaults, op-defaults, NODE.attributes, or RESOURCE[.OPERATION].params
// or .meta. The names id, id-ref and score describe the set itself. A value @ID refers to another pair, and the id
// of a pair is SET-NAME.
func (f *fixture) values(w []string) error {
	var set NVSet
	words := w[2:]
	if i := slices.Index(words, "when"); i >= 0 {
		set.Rules, words = []Rule{parseRule(w[1]+"-rule", words[i+1:])}, words[:i]
	}
	for _, p := range nameValues(words) {
		switch ref, refers := strings.CutPrefix(p.Value, "@"); {
		case p.Name == "id":
			set.ID = p.Value
		case p.Name == "id-ref":
			set.IDRef = p.Value
		case p.Name == "score":
			set.Score = p.Value
		case refers:
			set.Pairs = append(set.Pairs, Pair{Name: p.Name, IDRef: ref})
		default:
			p.ID = set.ID + "-" + p.Name
			set.Pairs = append(set.Pairs, p)
		}
	}
	sets := f.setsAt(strings.Split(w[1], "."))
	if sets == nil {
		return fmt.Errorf("%s has no values", w[1])
	}
	*sets = append(*sets, set)
	return nil
}

func (f *fixture) setsAt(path []string) *[]NVSet {
	kind := path[len(path)-1]
	if kind == "attributes" {
		return &f.configuredNode(path[0]).Attributes
	}
	switch r := findResource(f.cfg.Resources, path[0]); {
	case r == nil:
		return map[string]*[]NVSet{"options": &f.cfg.Options, "defaults": &f.cfg.ResourceDefaults, "op-defaults": &f.cfg.OpDefaults}[kind]
	case len(path) == 3:
		op := operationOf(r, path[1])
		return map[string]*[]NVSet{"params": &op.Params, "meta": &op.Meta}[kind]
	default:
		return map[string]*[]NVSet{"params": &r.Params, "meta": &r.Meta, "utilization": &r.Utilization}[kind]
	}
}

// parseRule reads conditions that are joined by "and" or by "or":
//
//	ATTRIBUTE OPERATION [VALUE] [type=version] [source=param]
//	date OPERATION [start=…] [end=…] [hours=…]    with date_spec or as a duration
//	agent [class=…] [provider=…] [type=…]
//	operation NAME [INTERVAL]
//	rule ID                                       a reference
//	( RULE )
func parseRule(id string, words []string) Rule {
	if len(words) == 2 && words[0] == "rule" {
		return Rule{IDRef: words[1]}
	}
	rule, depth, from := Rule{ID: id}, 0, 0
	add := func(words []string) {
		rule.Conditions = append(rule.Conditions, parseCondition(fmt.Sprint(id, "-", len(rule.Conditions)), words))
	}
	for i, x := range words {
		switch {
		case x == "(":
			depth++
		case x == ")":
			depth--
		case depth == 0 && (x == "and" || x == "or"):
			add(words[from:i])
			rule.BooleanOp, from = x, i+1
		}
	}
	if len(words) > 0 {
		add(words[from:])
	}
	return rule
}

func parseCondition(id string, words []string) Condition {
	w, options := splitOptions(words)
	switch w[0] {
	case "(":
		return Condition{Rule: new(parseRule(id, words[1:len(words)-1]))}
	case "rule":
		return Condition{Rule: &Rule{IDRef: w[1]}}
	case "operation":
		return Condition{Op: &OpTest{ID: id, Name: w[1], Interval: strings.Join(w[2:], "")}}
	case "agent":
		given := func(name string) *string {
			if v, ok := attrGiven(options, name); ok {
				return &v
			}
			return nil
		}
		return Condition{Resource: &ResourceTest{ID: id, Class: given("class"), Provider: given("provider"), Type: given("type")}}
	case "date":
		t := &DateTest{ID: id, Operation: w[1], Start: attr(options, "start"), End: attr(options, "end")}
		parts := slices.DeleteFunc(options, func(p Pair) bool { return p.Name == "start" || p.Name == "end" })
		if t.Operation == "date_spec" {
			t.Spec, t.HasSpec, t.SpecID = parts, len(parts) > 0, id+"-spec"
		} else {
			t.Duration, t.HasDuration, t.DurationID = parts, len(parts) > 0, id+"-duration"
		}
		return Condition{Date: t}
	}
	return Condition{Attribute: &AttributeTest{
		ID: id, Attribute: w[0], Operation: w[1], Value: strings.Join(w[2:], ""), HasValue: len(w) > 2,
		Type: attr(options, "type"), ValueSource: attr(options, "source"),
	}}
}

// cutSets reads the sets at the beginning of some words. Their ids are CONSTRAINT-0, CONSTRAINT-1 and so on.
func cutSets(constraint string, words []string) (sets []ResourceSet, rest []string) {
	for ; len(words) > 0 && strings.HasPrefix(words[0], "["); words = words[1:] {
		members, o := splitOptions(strings.FieldsFunc(strings.Trim(words[0], "[]"), func(c rune) bool { return c == ',' }))
		sets = append(sets, ResourceSet{
			ID: fmt.Sprint(constraint, "-", len(sets)), IDRef: attr(o, "id-ref"), Resources: members, Sequential: attr(o, "sequential"),
			RequireAll: attr(o, "require-all"), Ordering: attr(o, "ordering"), Action: attr(o, "action"), Role: attr(o, "role"),
			Score: attr(o, "score"), Kind: attr(o, "kind"),
		})
	}
	return sets, words
}

func (f *fixture) location(w []string) {
	at := slices.IndexFunc(w, func(x string) bool { return x == "on" || x == "where" })
	subject, options := splitOptions(w[2:at])
	c := &Location{ID: w[1], Discovery: attr(options, "discovery")}
	c.Sets, _ = cutSets(c.ID, subject)
	if strings.HasPrefix(subject[0], "/") {
		c.Pattern = strings.Trim(subject[0], "/")
	} else if c.Sets == nil {
		c.Resource = subject[0]
	}
	if w = w[at:]; w[0] == "on" {
		c.Node, c.Score = w[1], w[2]
		if len(w) > 4 {
			c.Role = w[4]
		}
	} else {
		rule := parseRule(c.ID+"-rule", w[2:])
		rule.Score, rule.ScoreAttribute, _ = strings.Cut(w[1], "@")
		rule.Role = attr(options, "role")
		c.Rules = []Rule{rule}
	}
	f.cfg.Constraints = append(f.cfg.Constraints, Constraint{Location: c})
}

func (f *fixture) colocation(words []string) {
	w, options := splitOptions(words[2:])
	c := &Colocation{ID: words[1], Influence: attr(options, "influence"), ResourceInstance: attr(options, "instance"), WithInstance: attr(options, "with-instance")}
	if c.Sets, w = cutSets(c.ID, w); c.Sets == nil {
		c.Resource, c.With, w = w[0], w[2], w[3:]
	}
	c.Score = w[0]
	if i := slices.Index(w, "roles"); i >= 0 {
		c.ResourceRole, c.WithRole = w[i+1], w[i+2]
	}
	if i := slices.Index(w, "same"); i >= 0 {
		c.NodeAttribute = w[i+1]
	}
	f.cfg.Constraints = append(f.cfg.Constraints, Constraint{Colocation: c})
}

// spread makes the pairs that the configuration language makes.
func (f *fixture) spread(id string, members []string, score string) {
	for j := range members {
		for i := range j {
			c := &Colocation{ID: id + "-" + members[i] + "-" + members[j], Resource: members[j], With: members[i], Score: score, Spread: id}
			f.cfg.Constraints = append(f.cfg.Constraints, Constraint{Colocation: c})
		}
	}
}

func (f *fixture) order(words []string) {
	w, o := splitOptions(words[2:])
	c := &Order{
		ID: words[1], Kind: attr(o, "kind"), Score: attr(o, "score"), Symmetrical: attr(o, "symmetrical"), RequireAll: attr(o, "require-all"),
		FirstInstance: attr(o, "first-instance"), ThenInstance: attr(o, "then-instance"),
	}
	side := func(w []string) (action, id string) { return strings.Join(w[:len(w)-1], ""), w[len(w)-1] }
	if c.Sets, w = cutSets(c.ID, w); c.Sets == nil {
		then := slices.Index(w, "then")
		c.FirstAction, c.First = side(w[:then])
		c.ThenAction, c.Then = side(w[then+1:])
	}
	f.cfg.Constraints = append(f.cfg.Constraints, Constraint{Order: c})
}

func (f *fixture) ticket(words []string) {
	w, options := splitOptions(words[2:])
	c := &Ticket{ID: "ticket-" + words[1] + "-" + w[0], Ticket: words[1], LossPolicy: attr(options, "loss-policy"), ResourceRole: attr(options, "role")}
	if c.Sets, _ = cutSets(c.Ticket, w); c.Sets == nil {
		c.Resource = w[0]
	}
	f.cfg.Constraints = append(f.cfg.Constraints, Constraint{Ticket: c})
}

func (f *fixture) rawConfig(text string) error {
	var more Config
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&more)
	c := f.cfg
	c.Options, c.Nodes = append(c.Options, more.Options...), append(c.Nodes, more.Nodes...)
	c.Resources, c.Templates = append(c.Resources, more.Resources...), append(c.Templates, more.Templates...)
	c.Constraints, c.FencingLevels = append(c.Constraints, more.Constraints...), append(c.FencingLevels, more.FencingLevels...)
	return err
}
