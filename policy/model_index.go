package policy

import "slices"

// A decision makes tens of thousands of actions and relations. How they are
// filed here is what makes that cheap.

// slab makes things of one type, a block of them at a time.
type slab[T any] struct {
	block []T
	size  int
}

func (s *slab[T]) next() *T { return &s.list(1)[0] }

// list makes n of them in a row.
func (s *slab[T]) list(n int) []T {
	if len(s.block) < n {
		s.size = min(max(2*s.size, 32), 1024)
		s.block = make([]T, max(s.size, n))
	}
	x := s.block[:n:n]
	s.block = s.block[n:]
	return x
}

// appendTo appends to a long list, which doubles when it is full: left to itself, it
// is copied too often.
func appendTo[T any](list []T, x T) []T {
	if k := len(list); k == cap(list) {
		list = slices.Grow(list, max(k, 64))
	}
	return append(list, x)
}

// keyed are the actions of one operation of a resource, oldest first. There are
// so few operations that looking through them beats a map.
type keyed struct {
	key  opKey
	list []*action

	nodes    nodeSet // of the actions when they were filed
	nodeless bool    // one had none, and may have got any since
}

func (k *keyed) add(a *action) {
	k.list = append(k.list, a)
	if a.node == nil {
		k.nodeless = true
	} else {
		k.nodes.add(a.node)
	}
}

// mayHave is false if no action of an operation can be on a node. It saves each new probe a search of all others.
func (r *resource) mayHave(key opKey, n *node) bool {
	for i := range r.keyed {
		if k := &r.keyed[i]; k.key == key {
			return k.nodeless || k.nodes.has(n)
		}
	}
	return false
}

// with lists the actions of an operation.
func (r *resource) with(key opKey) []*action {
	for i := range r.keyed {
		if r.keyed[i].key == key {
			return r.keyed[i].list
		}
	}
	return nil
}

// file adds an action to those of its resource.
func (m *model) file(r *resource, a *action) {
	if r.actions == nil {
		r.actions, r.keyed = m.listSlab.list(8)[:0], m.keyedSlab.list(4)[:0]
	}
	r.actions = append(r.actions, a)
	for i := range r.keyed {
		k := &r.keyed[i]
		if k.key != a.key {
			continue
		}
		if len(k.list) == 1 { // where there are two, there is mostly one for each node
			k.list = append(m.listSlab.list(1 + len(m.nodes))[:0], k.list...)
		}
		k.add(a)
		return
	}
	r.keyed = append(r.keyed, keyed{key: a.key, list: m.listSlab.list(1)[:0]})
	r.keyed[len(r.keyed)-1].add(a)
}

// newAction makes an action and files it.
func (m *model) newAction(r *resource, key opKey, task string, n *node, flags actFlags) *action {
	a := m.actionSlab.next()
	a.id, a.rsc, a.key, a.task, a.node, a.flags = int32(len(m.actions)+1), r, key, task, n, flags
	m.actions = appendTo(m.actions, a)
	m.version++
	if r != nil {
		m.file(r, a)
	}
	return a
}
