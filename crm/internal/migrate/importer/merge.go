package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/config/hclformat"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Merge adds an imported document to a configuration, as crmsh's "load update"
// does: objects replace those of the same name, options and node attributes are set
// one by one, and nothing is removed. New objects go to the end of the named document.
// members are the nodes of the cluster.
func Merge(set config.Set, document string, r *Result, members []string) (config.Set, error) {
	entries, err := hclindex.Of(r.Text)
	if err != nil {
		return set, err
	}
	m := &merger{set: set, text: r.Text, constraints: r.Decoded.Names.Constraints, edits: map[string][]hclindex.Edit{}}
	if err := m.index(); err != nil {
		return set, err
	}
	end := 0
	for _, e := range entries {
		if e.Top {
			m.block(e, string(r.Text[end:e.Range.End.Byte]))
			end = e.Range.End.Byte
		}
	}
	out, err := m.finish(document, r.Decoded.Policy)
	if err != nil {
		return set, err
	}
	return out, nothingLost(set, out, members)
}

type merger struct {
	set      config.Set
	text     []byte
	existing map[string]place
	edits    map[string][]hclindex.Edit // by document
	added    strings.Builder
	inPlace  []int // the lines of the blocks whose pairs are set one by one

	constraints []string // the ids of the imported ones
}

type place struct {
	document string
	hclindex.Entry
}

// identity tells which blocks replace each other. A set with a rule has no name,
// so it matches only the same text.
func identity(e hclindex.Entry, text []byte) string {
	switch {
	case e.Key == hclindex.Topology:
		return e.Key + e.Name
	case e.Name == "" && conditional(e):
		return string(e.Range.SliceBytes(text))
	}
	return e.Key
}

func conditional(e hclindex.Entry) bool {
	return len(e.Block.Body.Blocks) > 0 || e.Block.Body.Attributes["score"] != nil
}

func (m *merger) index() error {
	m.existing = map[string]place{}
	for _, d := range m.set.Documents {
		entries, err := hclindex.Of(d.Text)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if e.Block != nil {
				m.existing[identity(e, d.Text)] = place{d.Name, e}
			}
		}
	}
	return nil
}

// block decides what becomes of one imported block.
func (m *merger) block(e hclindex.Entry, withComments string) {
	old, exists := m.existing[identity(e, m.text)]
	switch {
	case !exists:
		m.added.WriteString(withComments + "\n")
	case e.Key == hclindex.Cluster: // a running cluster keeps its name, links and watchdog
	case e.Block.Type == "node", e.Name == "" && !conditional(e):
		m.inPlace = append(m.inPlace, e.Range.Start.Line)
	default:
		m.edits[old.document] = append(m.edits[old.document], hclindex.Replace(old.Range, m.withKept(e, old)))
	}
}

// withKept is the text of an imported block with what the old one has inside it and Pacemaker
// has as objects of their own: its clone and its constraints, unless the import has these too.
func (m *merger) withKept(e hclindex.Entry, old place) string {
	text := string(e.Range.SliceBytes(m.text))
	d, _ := m.set.Document(old.document)
	imports := func(prefix string) bool {
		return slices.ContainsFunc(m.constraints, func(id string) bool { return strings.HasPrefix(id, prefix) })
	}
	kept := ""
	for _, word := range []string{"with", "after", "prefers", "avoids"} {
		if a := old.Block.Body.Attributes[word]; a != nil && e.Block.Body.Attributes[word] == nil && !imports(e.Name+"-"+word+"-") {
			kept += string(a.SrcRange.SliceBytes(d.Text)) + "\n"
		}
	}
	if i := slices.IndexFunc(old.Block.Body.Blocks, clones); i >= 0 && !slices.ContainsFunc(e.Block.Body.Blocks, clones) {
		kept += string(old.Block.Body.Blocks[i].Range().SliceBytes(d.Text)) + "\n"
	}
	if kept == "" || e.Block.Type != old.Block.Type {
		return text
	}
	open := e.Block.OpenBraceRange.End.Byte - e.Range.Start.Byte
	return text[:open] + "\n" + strings.TrimLeft(strings.TrimSpace(text[open:len(text)-1])+"\n", "\n") + kept + "}"
}

func clones(b *hclsyntax.Block) bool {
	return len(b.Labels) == 0 && (b.Type == "clone" || b.Type == "promotable")
}

func (m *merger) finish(document string, cfg *policy.Config) (set config.Set, err error) {
	set = m.set
	for name, edits := range m.edits {
		d, _ := set.Document(name)
		set = set.With(config.Document{Name: name, Text: config.Format(hclindex.Apply(d.Text, edits))})
	}
	sections := map[string][]policy.NVSet{hclindex.Options: cfg.Options, hclindex.ResourceDefaults: cfg.ResourceDefaults, hclindex.OpDefaults: cfg.OpDefaults}
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		for _, s := range sections[section] {
			if err == nil && slices.Contains(m.inPlace, s.Pos.Line) {
				set, err = model.SetInSection(set, section, s.Pairs)
			}
		}
	}
	for _, n := range cfg.Nodes {
		if err == nil && slices.Contains(m.inPlace, n.Pos.Line) {
			set, err = model.SetInNode(set, n)
		}
	}
	if err != nil || m.added.Len() == 0 {
		return set, err
	}
	return config.AddBlock(set, document, m.added.String())
}

// nothingLost refuses a merge in which a replaced block took other objects with it:
// members of a group, a clone, or constraints written inside a resource.
func nothingLost(before, after config.Set, members []string) error {
	opt := config.Options{NoLints: true, KnownNodes: members}
	old, _ := config.Decode(before, opt)
	merged, _ := config.Decode(after, opt)
	kept := lists.Set(slices.Concat(merged.Names.Resources, merged.Names.Constraints))
	lost := slices.DeleteFunc(slices.Concat(old.Names.Resources, old.Names.Constraints), func(name string) bool { return kept[name] })
	if len(lost) > 0 {
		return fmt.Errorf("the update replaces a block that also defines %s: add the missing definitions to the file, or use 'crm configure edit'", strings.Join(lost, ", "))
	}
	return nil
}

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
