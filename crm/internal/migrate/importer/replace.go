package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Replace puts an imported document in the place of a configuration, as crmsh's "load
// replace" does. What a CIB cannot say stays, unless the import brings its own: the cluster
// block, the addresses of the nodes, and alerts other than scripts. An object goes to the
// document that has it now, so that this can be applied again, and a new one to the named
// document. present is set, decoded.
func Replace(set config.Set, present *config.Decoded, document string, r *Result) (config.Set, error) {
	entries, err := hclindex.Of(r.Text)
	if err != nil {
		return set, err
	}
	m := &merger{set: set}
	if err := m.index(); err != nil {
		return set, err
	}
	texts, end := beyondCIB(set, entries), 0
	for _, e := range entries {
		if e.Top {
			// Find knows the constraints that are written inside a resource.
			home := cmp.Or(m.existing[identity(e, r.Text)].document, present.Find(e.Key).File, document)
			texts[home] = slices.Concat(texts[home], []byte("\n"), r.Text[end:e.Range.End.Byte], []byte("\n"))
			end = e.Range.End.Byte
		}
	}
	out := config.NewSet()
	for name, text := range texts {
		out = out.With(config.Document{Name: name, Text: config.Format(text)})
	}
	return withAddresses(out, present.Cluster.Members, document, r)
}

// beyondCIB is, by document, the text of the blocks that a CIB has no place for and that are not
// among the imported ones. Variables and locals come along if these blocks use any.
func beyondCIB(set config.Set, imported []hclindex.Entry) map[string][]byte {
	texts, usesValues := map[string][]byte{}, false
	for _, d := range set.Documents {
		entries, _ := hclindex.Of(d.Text) // the caller has parsed it
		for _, e := range entries {
			beyond := e.Top && (e.Key == hclindex.Cluster || e.Block.Type == "alert" && slices.Index(e.Block.Labels, "script") != 0)
			if beyond && !slices.ContainsFunc(imported, func(o hclindex.Entry) bool { return o.Key == e.Key }) {
				text := e.Range.SliceBytes(d.Text)
				texts[d.Name] = slices.Concat(texts[d.Name], text, []byte("\n\n"))
				usesValues = usesValues || bytes.Contains(text, []byte("var.")) || bytes.Contains(text, []byte("local."))
			}
		}
	}
	for _, d := range set.Documents {
		if values := hclindex.Only(d.Text, "variable", "locals"); usesValues && len(values) > 0 {
			texts[d.Name] = slices.Concat(values, []byte("\n"), texts[d.Name])
		}
	}
	return texts
}

// withAddresses gives the nodes the addresses that they had, unless the import has a cluster
// block: the addresses are in the order of its networks.
func withAddresses(set config.Set, before []config.Member, document string, r *Result) (_ config.Set, err error) {
	if r.Decoded.Cluster.Name != "" {
		return set, nil
	}
	for _, old := range before {
		quoted := lists.Map(old.Addresses, hclformat.Quote)
		list := "[" + strings.Join(quoted, ", ") + "]"
		switch i := slices.IndexFunc(r.Decoded.Cluster.Members, func(m config.Member) bool { return m.Name == old.Name }); {
		case err != nil, quoted == nil:
		case i < 0:
			set, err = config.AddBlock(set, cmp.Or(old.Pos.File, document), fmt.Sprintf("node %s {\naddress = %s\n}\n", hclformat.Quote(old.Name), list))
		case len(r.Decoded.Cluster.Members[i].Addresses) == 0:
			set, err = config.SetExpression(set, old.Name, "address", list)
		}
	}
	return set, err
}
