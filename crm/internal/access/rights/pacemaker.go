package rights

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// Permission is one of Pacemaker's, on a part of its XML configuration.
type Permission struct {
	Kind, XPath, Reference, ObjectType, Attribute, Description string
}

// The commands that change what Pacemaker keeps in an attribute of that name, or in a location.
var (
	resourceVerbs = map[string][]string{
		"target-role": {"start", "stop", "restart", "promote", "demote"},
		"is-managed":  {"manage", "unmanage"},
		"maintenance": {"maintenance"},
	}
	nodeVerbs = map[string][]string{"standby": {"standby", "online"}, "maintenance": {"maintenance", "ready"}}

	// PlacingVerbs are the verbs of a resource that say where it runs.
	PlacingVerbs = []string{"move", "ban", "prefer", "clear"}
)

// section matches the start of an XPath that may name a section of the configuration.
func section(name string) string { return `^(?://` + name + `|/cib/configuration/` + name + `)?` }

// pair matches the end of an XPath that selects an attribute, in sets of a kind or in any.
func pair(set string) string { return `(?://?` + set + `//?|//)nvpair\[@name='([^']+)'\]$` }

// The XPaths that are understood. Each gives the object, if it names one, and the attribute.
var (
	ofResources = section("resources") + `(?://(primitive|group|clone|master)\[@id='([^']+)'\])?` + pair("meta_attributes")
	ofNodes     = section("nodes") + `(?://?node(?:\[@uname='([^'*]+)'\])?)?` + pair("instance_attributes")
	ofCluster   = section("crm_config") + pair("cluster_property_set")
	ofLocations = section("constraints") + `//?rsc_location(?:\[@rsc='([^']+)'\])?$`

	misplacedSet = `/(?:resources|nodes)/\w+_attributes` // no such set is a child of its section
	namesObject  = `@(?:id|rsc)='([^']+)'`
)

// match compiles its pattern only now. Few clusters have such permissions, and every command would pay for them.
func match(pattern, path string) []string {
	return regexp.MustCompile(pattern).FindStringSubmatch(path)
}

// path is the XPath of a permission in one spelling; "" if it has none that is understood.
func (p Permission) path() string {
	path := strings.ReplaceAll(strings.TrimSpace(p.XPath), `"`, "'")
	switch {
	case p.Attribute != "":
		return ""
	case p.ObjectType == "cib", path == "//cib":
		return "/cib"
	case p.ObjectType != "":
		return "//" + p.ObjectType
	}
	return path
}

// Translate gives the grant for the permissions of a role, and for each of them why it cannot
// be carried out, or "". The grant is never more than the permissions say: a role that denies
// something grants nothing.
func Translate(list []Permission, c *policy.Config) (g Grant, problems []string) {
	whole := func(kind string) bool {
		return slices.ContainsFunc(list, func(p Permission) bool { return p.Kind == kind && p.path() == "/cib" })
	}
	problems = make([]string, len(list))
	denies := false
	for i, p := range list {
		switch {
		case p.Kind == "deny":
			denies = true
			problems[i] = "deny is not supported, because roles only add permissions; grant less instead: roles = [look] hides all parameters, and operate = [NAME] limits the resources"
		case whole("write"):
			g.Add(Grant{Role: Configure})
		case p.Kind == "read" && whole("read"):
			g.Add(Grant{Role: Look})
		case p.Kind == "read":
			problems[i] = `read access cannot be limited to part of the cluster, and never includes parameters; use permission "read" { xpath = "/cib" } or roles = [look]`
		default:
			verbs := written(p.path(), c)
			if g.Add(verbs); verbs.Verbs == nil {
				problems[i] = insteadOfWrite(p, c)
			}
		}
	}
	if denies {
		return Grant{}, problems
	}
	return g, problems
}

// written are the commands that change nothing but what an XPath selects.
func written(path string, c *policy.Config) (g Grant) {
	allow := func(noun string, verbs []string, object string) {
		object = cmp.Or(object, Every)
		for _, verb := range verbs {
			g.Add(Grant{Verbs: map[string][]string{noun + " " + verb: {object}}})
		}
	}
	if !strings.HasPrefix(path, "//") && !strings.HasPrefix(path, "/cib/") || match(misplacedSet, path) != nil {
		return g
	}
	if m := match(ofResources, path); m != nil && (m[2] == "" || kindOf(m[2], c.Resources) == strings.Replace(m[1], "master", "clone", 1)) {
		allow("resource", resourceVerbs[m[3]], m[2])
	}
	if m := match(ofNodes, path); m != nil {
		allow("node", nodeVerbs[m[2]], m[1])
	}
	if m := match(ofCluster, path); m != nil && m[1] == "maintenance-mode" {
		allow("cluster", []string{"maintenance"}, "")
	}
	if m := match(ofLocations, path); m != nil && (m[1] == "" || kindOf(m[1], c.Resources) != "") {
		allow("resource", PlacingVerbs, m[1])
	}
	return g
}

// kindOf is the name of a resource's element, or "" if there is no such resource.
func kindOf(name string, list []policy.Resource) string {
	if r := static.Find(list, name); r != nil {
		return string(r.Kind)
	}
	return ""
}

func insteadOfWrite(p Permission, c *policy.Config) string {
	name := p.Reference
	if m := match(namesObject, p.path()); m != nil {
		name = m[1]
	}
	if len(Operating([]string{name}, c).Resources) == 0 {
		name = "NAME"
	}
	return fmt.Sprintf("write access cannot cover only part of the configuration; use operate = [%s] to allow start, stop and move, or roles = [configure] for full write access", name)
}

// Permissions are the nearest that Pacemaker has to a grant of a built-in role or of resources.
// They allow no cleanup.
func Permissions(g Grant, c *policy.Config) []Permission {
	write := func(format string, args ...any) Permission {
		return Permission{Kind: "write", XPath: fmt.Sprintf(format, args...)}
	}
	operating := func(element, location string) []Permission {
		list := []Permission{write("//rsc_location%s", location)}
		for _, name := range []string{"target-role", "is-managed", "maintenance"} {
			list = append(list, write("%s/meta_attributes/nvpair[@name='%s']", element, name))
		}
		return list
	}
	list := []Permission{{Kind: "read", XPath: "/cib"}}
	switch g.Role {
	case "":
		return nil
	case All:
		return []Permission{write("/cib")}
	case Configure:
		return []Permission{write("/cib"), {Kind: "deny", XPath: "/cib/configuration/acls"}}
	case Operate:
		return append(append(list, operating("//resources/", "")...),
			write("//nodes//nvpair[@name='standby']"), write("//nodes//nvpair[@name='maintenance']"), write("//crm_config//nvpair[@name='maintenance-mode']"))
	}
	for _, name := range g.Resources {
		list = append(list, operating(fmt.Sprintf("//%s[@id='%s']", kindOf(name, c.Resources), name), fmt.Sprintf("[@rsc='%s']", name))...)
	}
	return list
}
