package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// operable is what a role may name in "operate".
var operable = append(slices.Clone(resourceKinds), "tag", "job")

// ACLsEnabled says whether enable-acl is true. Rights must not depend on a rule or on the
// order of two settings, so it is false then.
func ACLsEnabled(c *policy.Config) bool {
	on, off := static.ACLSwitches(c)
	return len(on) > 0 && len(off) == 0
}

func roleArguments(r *ACLRole) table {
	return table{
		arg("description", &r.Description, asValue),
		arg("operate", &r.Operate, namesOfKinds("resource", operable...)),
	}
}

func permissionArguments(p *Permission) table {
	return table{
		arg("xpath", &p.XPath, asValue).inSummary(),
		arg("reference", &p.Reference, asValue).inSummary(),
		arg("object-type", &p.ObjectType, asValue).inSummary(),
		arg("attribute", &p.Attribute, asValue).inSummary(),
		arg("description", &p.Description, asValue),
	}
}

func subjectArguments(s *ACLSubject) table { return table{arg("name", &s.Account, asValue)} }

// aclRole reads a role: what its holders may see and change.
func (d *decoder) aclRole(b instance) {
	role := ACLRole{Name: b.name, Pos: posOf(b.head())}
	roleArguments(&role).read(b.block)
	for _, p := range b.blocks("permission") {
		if !p.labels("read|write|deny") {
			continue
		}
		perm := Permission{Kind: p.label(0)}
		permissionArguments(&perm).read(p)
		if !slices.Contains([]string{"read", "write", "deny"}, perm.Kind) {
			d.errorf(p.LabelRanges[0], syntax.WrongPermission, "Wrong permission", "a permission must be \"read\", \"write\" or \"deny\", not %q", perm.Kind)
		}
		if count(perm.XPath != "", perm.Reference != "", perm.ObjectType != "") != 1 {
			d.errorf(p.head(), syntax.WrongPermission, "Wrong permission", "a permission needs exactly one of xpath, reference and object-type")
		}
		p.done()
		role.Permissions = append(role.Permissions, perm)
		d.permissions[role.Name] = append(d.permissions[role.Name], p.head())
	}
	b.done()
	d.out.Roles = append(d.out.Roles, role)
}

// aclSubject reads a user or a group of users.
func (d *decoder) aclSubject(b instance) {
	s := ACLSubject{Name: b.name, Group: b.Type == "acl_group", Pos: posOf(b.head())}
	subjectArguments(&s).read(b.block)
	if a := b.attr("roles"); a == nil {
		d.errorf(b.head(), syntax.MissingArgument, "Missing argument", "%s needs roles = [name, …]", article(b.Type))
	} else {
		for _, e := range d.elements(a.Expr, b.ctx) {
			if role, ok := d.roleName(e, b.ctx); ok {
				s.Roles = append(s.Roles, role)
			}
		}
	}
	b.done()
	d.out.Users = append(d.out.Users, s)
}

// roleName reads the name of a built-in role or of an acl_role.
func (d *decoder) roleName(e hcl.Expression, ctx *hcl.EvalContext) (string, bool) {
	ref, ok := d.reference(e, ctx)
	if !ok || slices.Contains(rights.BuiltIn, ref.text) {
		return ref.text, ok
	}
	if _, known := d.names.entries[ref.text]; known || ref.literal || d.partial {
		return d.plain(e, ctx, []string{"acl role"}, "role")
	}
	known := slices.Concat(rights.BuiltIn, d.names.ofKind("acl role"))
	d.errorf(ref.rng, syntax.UnknownName, "Unknown role", "there is no role named %q.%s", ref.text, orKnown(ref.text, known))
	return "", false
}

// grant returns what a role allows, and for each permission why it cannot be enforced, or "".
func (r ACLRole) grant(c *policy.Config) (rights.Grant, []string) {
	list := lists.Map(r.Permissions, func(p Permission) rights.Permission { return rights.Permission(p) })
	g, problems := rights.Translate(list, c)
	if !slices.ContainsFunc(r.Permissions, func(p Permission) bool { return p.Kind == "deny" }) {
		g.Add(rights.Operating(r.Operate, c))
	}
	return g, problems
}

// Rights is what the acl blocks say, whether or not they are enabled.
func (d *Decoded) Rights() rights.Table {
	t := rights.Table{Roles: map[string]rights.Grant{}, Users: map[string][]string{}, Groups: map[string][]string{}}
	for _, r := range d.Roles {
		t.Roles[r.Name], _ = r.grant(d.Policy)
	}
	// A configuration may be older than the built-in roles, and have an acl_role of such a name.
	// Its holders must not get the built-in role.
	shadowed := func(name string) bool {
		_, defined := t.Roles[name]
		return defined && slices.Contains(rights.BuiltIn, name)
	}
	for _, s := range d.Users {
		of, account := t.Users, cmp.Or(s.Account, s.Name)
		if s.Group {
			of = t.Groups
		}
		of[account] = append(of[account], slices.DeleteFunc(slices.Clone(s.Roles), shadowed)...)
	}
	return t
}

// checkACLs warns of blocks without effect, and refuses permissions that cannot be enforced.
func (d *decoder) checkACLs() {
	if d.opt.ACLsWork || len(d.out.Roles)+len(d.out.Users) == 0 {
		return
	}
	if !ACLsEnabled(d.out.Policy) {
		first := d.firstACL()
		d.warnf(d.lineRange(first), syntax.WithoutEffect, "Permission without effect", "acl blocks grant no permissions until you set options { enable-acl = true }")
		return
	}
	var inForce []ACLRole
	if d.opt.RolesInForce != nil && d.opt.InForce != nil && ACLsEnabled(d.opt.InForce) {
		inForce = d.opt.RolesInForce()
	}
	for _, r := range d.out.Roles {
		d.checkRole(r, inForce)
	}
	table := d.out.Rights()
	for _, s := range d.out.Users {
		if len(s.Roles) > 0 && table.Of(rights.Holder{Roles: s.Roles}).Role == "" {
			d.warnf(d.lineRange(s.Pos), syntax.WithoutEffect, "Permission without effect", "the roles of %s have no effect without read access (the role look): write roles = [look, %s]",
				s.Name, strings.Join(s.Roles, ", "))
		}
	}
}

func (d *decoder) firstACL() policy.Pos {
	if len(d.out.Users) > 0 {
		return d.out.Users[0].Pos
	}
	return d.out.Roles[0].Pos
}

// checkRole refuses a permission that cannot be enforced, unless the cluster has it in force already.
func (d *decoder) checkRole(r ACLRole, inForce []ACLRole) {
	at := slices.IndexFunc(inForce, func(old ACLRole) bool { return old.Name == r.Name })
	object := func(rng hcl.Range, known bool, text string) {
		if known || !d.opt.ToRun {
			d.warnf(rng, syntax.WithoutEffect, "Permission without effect", "this grants nothing: %s", text)
		} else {
			d.errorf(rng, syntax.WrongPermission, "Permission that cannot be enforced", "%s", text)
		}
	}
	if slices.Contains(rights.BuiltIn, r.Name) {
		object(d.lineRange(r.Pos), at >= 0, fmt.Sprintf("%s is a built-in role; write acl_role \"my-%s\"", r.Name, r.Name))
	}
	_, problems := r.grant(d.out.Policy)
	for i, text := range problems {
		if text != "" {
			object(d.permissions[r.Name][i], at >= 0 && slices.Contains(inForce[at].Permissions, r.Permissions[i]), text)
		}
	}
}
