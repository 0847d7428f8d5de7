package ops

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/timeline"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A node may leave while the configuration still names it. Invariant: what was in force never
// stands in the way of another change, nor of its own return by a rollback or from a backup. A
// name that an object had not before is a typing error, and refused.

// anyNode takes the name of every node that is gone.
func anyNode(string, string) bool { return true }

// decode reads a candidate. Earlier configurations are looked at only where a node is unknown.
func (s *Service) decode(set config.Set, c *candidate) (*config.Decoded, config.Diagnostics) {
	opt := s.reading(c)
	if c.restored {
		opt.Former = anyNode
	}
	dec, found := config.Decode(set, opt)
	unknown := slices.ContainsFunc(found, func(d config.Diagnostic) bool { return d.Severity == config.Error && d.Code == syntax.UnknownNode })
	if !unknown {
		return dec, found
	}
	opt.Former = s.former()
	return config.Decode(set, opt)
}

// decodeInForce reads the configuration in force, which was valid when it was accepted.
func (s *Service) decodeInForce() *config.Decoded { return s.decodeStored(s.Backend.State()) }

func (s *Service) decodeStored(st *state.State) *config.Decoded {
	dec, _ := config.Decode(apitypes.SetOf(st.Config.Documents), config.Options{NoLints: true, KnownNodes: backend.KnownNodes(s.Backend), Former: anyNode})
	return dec
}

// reference is an object of the configuration with a node that it names.
type reference struct{ object, node string }

// former says which objects named which nodes in a configuration that is or was in force.
// Versions are read the newest first, and only as far as a question needs.
func (s *Service) former() func(object, node string) bool {
	known := map[reference]bool{}
	texts := [][]state.Document{s.Backend.State().Config.Documents}
	if older, err := timeline.OlderVersions(s.Backend); err == nil { // without them, what is in force still counts
		for _, v := range slices.Backward(older) {
			texts = append(texts, v.Documents)
		}
	}
	nodes := backend.KnownNodes(s.Backend)
	return func(object, node string) bool {
		for i := 0; i < len(texts) && !known[reference{object, node}]; i++ {
			if mentions(texts[i], node) {
				for _, gone := range goneNodes(texts[i], nodes) {
					known[gone] = true
				}
				texts[i] = nil // it has said all
			}
		}
		return known[reference{object, node}]
	}
}

func mentions(docs []state.Document, node string) bool {
	return slices.ContainsFunc(docs, func(d state.Document) bool { return strings.Contains(d.Text, node) })
}

// goneNodes are the references of a configuration to nodes that are not there.
func goneNodes(docs []state.Document, nodes []string) []reference {
	var out []reference
	config.Decode(apitypes.SetOf(docs), config.Options{NoLints: true, KnownNodes: nodes, Former: func(object, node string) bool {
		out = append(out, reference{object, node})
		return true
	}})
	return out
}

// stillNamed says what names a node that leaves.
func (s *Service) stillNamed(node string) []string {
	nodes := slices.DeleteFunc(backend.KnownNodes(s.Backend), func(n string) bool { return n == node })
	var objects []string
	for _, ref := range goneNodes(s.Backend.State().Config.Documents, nodes) {
		if ref.node == node && !slices.Contains(objects, ref.object) {
			objects = append(objects, ref.object)
		}
	}
	if len(objects) == 0 {
		return nil
	}
	return []string{"the configuration still refers to the former node " + node + " in " + strings.Join(objects, ", ") +
		": unless the name will be reused, remove these references with 'crm configure edit'"}
}
