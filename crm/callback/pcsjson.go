package callback

import (
	"cmp"
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// 'pcs … config --output-format=json' is made from the CIB, which has the same ids and values.

// object is a JSON object.
type object = map[string]any

// pcsJSON are the commands that print JSON, and how each makes it from the CIB's configuration.
var pcsJSON = map[string]func(p *pcsCall, v snapshot, configuration *element) (object, error){
	"cluster config": clusterJSON, "cluster config show": clusterJSON,
	"resource config": resourcesJSON, "stonith config": resourcesJSON,
	"constraint config": constraintsJSON,
	"property config":   propertiesJSON,
}

func (p *pcsCall) printJSON(ctx context.Context) error {
	v, err := p.ask(ctx)
	if err != nil {
		return err
	}
	root, err := v.document(false)
	if err != nil {
		return err
	}
	out, err := pcsJSON[p.command](p, v, root.child("configuration"))
	if err != nil {
		return err
	}
	return json.NewEncoder(p.out).Encode(out)
}

// onlyJSON answers a command that has no text here.
func (p *pcsCall) onlyJSON(context.Context) error {
	instead := cmp.Or(pcsReplaced[strings.TrimSuffix(p.command, " show")], pcsReplaced[strings.Fields(p.command)[0]])
	return usage("'pcs " + p.command + "' needs --output-format=json; for text: " + instead)
}

// child is the first child of that name, or an empty element.
func (e *element) child(name string) *element {
	if i := slices.IndexFunc(e.Children, func(c *element) bool { return c.XMLName.Local == name }); i >= 0 {
		return e.Children[i]
	}
	return &element{}
}

// each converts the children of that name. The list is never null.
func each[T any](e *element, name string, convert func(*element) T) []T {
	out := []T{}
	for _, c := range e.Children {
		if c.XMLName.Local == name {
			out = append(out, convert(c))
		}
	}
	return out
}

func idOf(e *element) string { return e.attribute("id") }

// booleans are the attributes that are true or false in JSON.
var booleans = []string{"enabled", "record-pending", "symmetrical", "require-all", "sequential"}

// fields adds attributes to an object; one that is not set is null. A name is "KEY=ATTRIBUTE", or an
// attribute whose key has underscores for its dashes.
func (e *element) fields(to object, names string) object {
	for name := range strings.FieldsSeq(names) {
		key, attribute, renamed := strings.Cut(name, "=")
		if !renamed {
			key, attribute = strings.ReplaceAll(name, "-", "_"), name
		}
		switch value := e.attribute(attribute); {
		case value == "":
			to[key] = nil
		case slices.Contains(booleans, attribute):
			to[key] = policy.IsTrue(value)
		default:
			to[key] = value
		}
	}
	return to
}

// options are all attributes but the id.
func (e *element) options() object {
	out := object{}
	for _, a := range e.Attrs {
		if a.Name.Local != "id" {
			out[a.Name.Local] = a.Value
		}
	}
	return out
}

func clusterJSON(_ *pcsCall, v snapshot, _ *element) (object, error) {
	nodes := []object{}
	for _, m := range v.Cluster.Members {
		addresses := []object{}
		for link, address := range m.Addresses {
			kind := "FQDN"
			if ip, err := netip.ParseAddr(hostOf(address)); err == nil {
				kind = map[bool]string{true: "IPv4", false: "IPv6"}[ip.Is4()]
			}
			addresses = append(addresses, object{"addr": hostOf(address), "link": strconv.Itoa(link), "type": kind})
		}
		if !m.Witness {
			nodes = append(nodes, object{"name": m.Name, "nodeid": nodeID(v.Status, m.Name), "addrs": addresses})
		}
	}
	out := object{"cluster_name": v.Cluster.Name, "cluster_uuid": v.Cluster.ID, "transport": stack, "nodes": nodes, "quorum_device": nil}
	for name := range strings.FieldsSeq("totem transport compression crypto links quorum") { // Corosync's
		out[name+"_options"] = object{}
	}
	return out, nil
}

func propertiesJSON(p *pcsCall, _ snapshot, configuration *element) (object, error) {
	if len(p.words) > 0 {
		return nil, usage("JSON output always includes all properties: omit the property names")
	}
	return object{"nvsets": each(configuration.child("crm_config"), "cluster_property_set", setJSON)}, nil
}

func setJSON(e *element) object {
	out := object{"id": idOf(e), "options": e.options(), "rule": nil}
	if rules := each(e, "rule", ruleJSON); len(rules) > 0 {
		out["rule"] = rules[0]
	}
	out["nvpairs"] = each(e, "nvpair", func(pair *element) object {
		return object{"id": idOf(pair), "name": pair.attribute("name"), "value": pair.attribute("value")}
	})
	return out
}

// ruleJSON converts a rule or an expression in it.
func ruleJSON(e *element) object {
	out := object{"id": idOf(e), "type": strings.ToUpper(e.XMLName.Local), "options": e.options(), "date_spec": nil, "duration": nil}
	expressions := []object{}
	for _, c := range e.Children {
		if name := c.XMLName.Local; name == "date_spec" || name == "duration" {
			out[name] = object{"id": idOf(c), "options": c.options()}
		} else {
			expressions = append(expressions, ruleJSON(c))
		}
	}
	out["expressions"] = expressions
	return out
}

// resourcesJSON lists the named resources with their members, or else all that the command is about.
func resourcesJSON(p *pcsCall, v snapshot, configuration *element) (object, error) {
	names := p.words
	if len(names) == 0 {
		for _, r := range kept(v.config().Resources, p.concerns) {
			names = append(names, r.ID)
		}
	}
	lists := map[string][]object{"primitive": {}, "group": {}, "clone": {}}
	var add func(*element)
	add = func(e *element) {
		if list, ok := lists[e.XMLName.Local]; ok {
			lists[e.XMLName.Local] = append(list, resourceJSON(e))
			for _, c := range e.Children {
				add(c)
			}
		}
	}
	for _, name := range names {
		e := configuration.child("resources").withID(name)
		if e == nil {
			return nil, usage("there is no resource " + name)
		}
		add(e)
	}
	return object{"primitives": lists["primitive"], "groups": lists["group"], "clones": lists["clone"], "bundles": []object{}}, nil
}

func withSets(e *element, out object) object {
	for _, name := range []string{"meta_attributes", "instance_attributes"} {
		out[name] = each(e, name, setJSON)
	}
	return out
}

func resourceJSON(e *element) object {
	out := withSets(e, e.fields(object{}, "id description"))
	members := append(each(e, "primitive", idOf), each(e, "group", idOf)...)
	switch e.XMLName.Local {
	case "group":
		out["member_ids"] = members
	case "clone":
		out["member_id"] = strings.Join(members, " ") // there is one
	default:
		out["agent_name"] = e.fields(object{}, "standard=class provider type")
		out["utilization"] = each(e, "utilization", setJSON)
		out["operations"] = each(e.child("operations"), "op", func(op *element) object {
			return withSets(op, op.fields(object{}, "id name interval description start-delay interval-origin timeout enabled record-pending role on-fail"))
		})
	}
	return out
}

// constraintFields are the keys of a constraint without sets, and those of its "attributes".
var constraintFields = map[string][2]string{
	"location": {"resource_id=rsc resource_pattern=rsc-pattern role", "node score resource-discovery"},
	"colocation": {
		"resource_id=rsc with_resource_id=with-rsc node-attribute resource_role=rsc-role with_resource_role=with-rsc-role", "score influence",
	},
	"order":  {"first_resource_id=first then_resource_id=then first-action then-action", "symmetrical require-all score kind"},
	"ticket": {"resource_id=rsc role=rsc-role", "ticket loss-policy"},
}

func constraintsJSON(_ *pcsCall, _ snapshot, configuration *element) (object, error) {
	out := object{}
	for kind, names := range constraintFields {
		plain, withSets := []object{}, []object{}
		for _, e := range each(configuration.child("constraints"), "rsc_"+kind, func(e *element) *element { return e }) {
			attributes := e.fields(object{}, "constraint_id=id "+names[1])
			if kind == "location" {
				attributes["rules"] = each(e, "rule", ruleJSON)
			}
			if sets := each(e, "resource_set", resourceSetJSON); len(sets) > 0 {
				withSets = append(withSets, object{"resource_sets": sets, "attributes": attributes})
			} else {
				plain = append(plain, e.fields(object{"attributes": attributes}, names[0]))
			}
		}
		out[kind], out[kind+"_set"] = plain, withSets
	}
	return out, nil
}

func resourceSetJSON(e *element) object {
	return e.fields(object{"resources_ids": each(e, "resource_ref", idOf)}, "set_id=id sequential require-all ordering action role score kind")
}
