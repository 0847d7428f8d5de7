package policy

// whereabouts tells which instance of a clone is on which node, by node index.
// Interleaved clones ask that for each instance of each other, again and again.
type whereabouts struct {
	placed []*resource // to which an instance is assigned; nil: to be found out
	active []*resource // on which an instance runs, and nowhere else; the same
}

// instanceOn finds the first instance of a clone that is on a node, or with
// current set runs there and nowhere else. One that is blocked does not count.
func (m *model) instanceOn(clone *resource, n *node, current bool) *resource {
	list := &clone.whereabouts.placed
	where := (*resource).location
	if current {
		list, where = &clone.whereabouts.active, (*resource).onlyActive
	}
	if *list == nil {
		*list = make([]*resource, len(m.byIndex))
		for _, inst := range clone.children {
			if at := where(inst); at != nil && (*list)[at.index] == nil && !inst.anyBlocked() {
				(*list)[at.index] = inst
			}
		}
	}
	return (*list)[n.index]
}

// moved forgets where the instances of a clone are. It is called whenever an
// instance gets or loses a node, or the order of the instances changes. Where they
// run and what is blocked is known before the first one is placed.
func (m *model) moved(r *resource) {
	if r.top.isClone() {
		r.top.whereabouts = whereabouts{}
	}
	m.version++
}

// onlyActive is the node on which all that is active of a resource is, nil if
// there is not exactly one.
func (r *resource) onlyActive() *node {
	var place *node
	several := false
	r.primitives(func(p *resource) {
		for _, n := range p.active {
			several = several || place != nil && place != n
			place = n
		}
	})
	if several {
		return nil
	}
	return place
}
