package config

import "slices"

// aclRole reads a role: what its holders may see and change.
func (d *decoder) aclRole(b instance) {
	role := ACLRole{Name: b.name, Description: b.text("description"), Pos: posOf(b.head())}
	for _, p := range b.blocks("permission") {
		if !p.labels("read|write|deny") {
			continue
		}
		perm := Permission{Kind: p.label(0), XPath: p.text("xpath"), Reference: p.text("reference"), ObjectType: p.text("object-type"), Attribute: p.text("attribute")}
		if !slices.Contains([]string{"read", "write", "deny"}, perm.Kind) {
			d.errorf(p.LabelRanges[0], "Wrong permission", "a permission is \"read\", \"write\" or \"deny\", not %q", perm.Kind)
		}
		if count(perm.XPath != "", perm.Reference != "", perm.ObjectType != "") != 1 {
			d.errorf(p.head(), "Wrong permission", "a permission has exactly one of xpath, reference and object-type")
		}
		perm.Description = p.text("description")
		p.done()
		role.Permissions = append(role.Permissions, perm)
	}
	b.done()
	d.aclWarning(b)
	d.out.Roles = append(d.out.Roles, role)
}

// aclSubject reads a user or a group of users.
func (d *decoder) aclSubject(b instance) {
	s := ACLSubject{Name: b.name, Group: b.Type == "acl_group", Pos: posOf(b.head())}
	s.Roles = b.members("roles", []string{"acl role"}, "role")
	b.done()
	d.aclWarning(b)
	d.out.Users = append(d.out.Users, s)
}

func (d *decoder) aclWarning(b instance) {
	if !d.opt.ACLsWork {
		d.warnf(b.head(), "Permission without effect", "this version keeps %q and enforces nothing: whoever reaches the socket may do all", b.name)
	}
}
