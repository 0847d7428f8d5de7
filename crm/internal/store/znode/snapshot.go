package znode

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/store/zkwire"
)

// Code implements [zkwire.Message]: the two counters, the sessions, and each znode after its parent.
// Equal trees give equal bytes. A snapshot is read into a [New] tree.
func (t *Tree) Code(c *zkwire.Coder) {
	zkwire.Long(c, &t.Zxid)
	zkwire.Long(c, &t.stamps)
	if !c.Reading() {
		zkwire.Vector(c, new(slices.Collect(t.Sessions())), func(c *zkwire.Coder, s **Session) { (*s).Code(c) })
		zkwire.Vector(c, new(slices.Collect(t.All())), func(c *zkwire.Coder, n **Node) { (*n).Code(c) })
		return
	}
	zkwire.Vector(c, new([]struct{}), func(c *zkwire.Coder, _ *struct{}) {
		s := &Session{}
		s.Code(c)
		t.sessions.Set(s)
	})
	zkwire.Vector(c, new([]struct{}), func(c *zkwire.Coder, _ *struct{}) {
		var n Node
		if n.Code(c); !ValidPath(n.Path) || t.Get(Parent(n.Path)) == nil {
			c.Fail()
			return
		}
		t.put(n)
	})
}
