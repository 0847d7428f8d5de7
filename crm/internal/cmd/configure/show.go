package configure

import (
	"cmp"
	"context"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/mask"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ShownBlock is one piece of configuration text.
type ShownBlock struct {
	Name     string `json:"name"`
	Document string `json:"document"`
	Text     string `json:"text"`

	Key, kind string
}

// crmshTypes are crmsh's names for kinds of objects, as block types or keys.
var crmshTypes = map[string][]string{
	"primitive": {"resource", "fence"}, "clone": {"promotable", "master"}, "ms": {"promotable", "master"}, "promotable": {"master"},
	"property": {"options"}, "rsc_defaults": {hclindex.ResourceDefaults}, "op_defaults": {hclindex.OpDefaults},
	"rsc_template": {"template"}, "rsc_ticket": {"ticket"}, "fencing_topology": {"fence_topology"}, "role": {"acl_role"}, "acl_target": {"acl_user"},
}

func typeNames() []string {
	names := slices.AppendSeq(config.BlockTypes(), maps.Keys(crmshTypes))
	slices.Sort(names)
	return slices.Compact(names)
}

// blocksOf lists the objects of a configuration with their text. Constraints that
// are written inside a resource are listed as the blocks that they stand for.
func blocksOf(set config.Set, d *config.Decoded) []ShownBlock {
	var out []ShownBlock
	written := map[string]bool{}
	for _, doc := range set.Documents {
		entries, _ := hclindex.Of(doc.Text)
		var top hclindex.Entry
		for _, e := range entries {
			shown := e
			switch {
			case e.Block == nil:
				continue
			case e.Top:
				top = e
			case len(e.Block.Labels) == 0: // a clone is shown with what it clones
				shown = top
			}
			written[e.Key] = true
			text := string(config.Format(shown.Range.SliceBytes(doc.Text)))
			out = append(out, ShownBlock{Name: cmp.Or(e.Name, e.Block.Type), Document: doc.Name, Text: text, Key: e.Key, kind: e.Block.Type})
		}
	}
	for _, c := range d.Policy.Constraints {
		if id := c.ID(); !written[id] {
			text := config.Show(d, id)
			kind, _, _ := strings.Cut(text, " ")
			out = append(out, ShownBlock{Name: id, Document: model.ConstraintPos(c).File, Text: text, Key: id, kind: kind})
		}
	}
	return out
}

// named finds a document or an object by its name.
func named(set config.Set, name string) (ShownBlock, error) {
	if d, ok := set.Document(name); ok { // messages name documents, so people ask for them
		return ShownBlock{Name: name, Document: name, Text: string(d.Text)}, nil
	}
	doc, text, err := config.Source(set, name)
	if err != nil {
		return ShownBlock{}, exit.Errorf(exit.NoSuchObject, "%w", err)
	}
	return ShownBlock{Name: name, Document: doc, Text: text}, nil
}

// obscured takes the words "obscure:PATTERN" out of a selection, and applies them.
func obscured(words []string, set config.Set) (rest []string, _ config.Set, err error) {
	var patterns []string
	for _, word := range words {
		if pattern, ok := strings.CutPrefix(word, "obscure:"); ok {
			patterns = append(patterns, pattern)
		} else {
			rest = append(rest, word)
		}
	}
	if patterns, err = NamePatterns(patterns); len(patterns) > 0 {
		set = mask.New(patterns...).Configuration(set)
	}
	return rest, set, err
}

// showSelected is "configure show" with arguments. An object that is called "xml" or
// "changed" takes precedence over the keyword.
func showSelected(ctx context.Context, a *console.App, set config.Set, words []string) error {
	blocks, asXML := []ShownBlock{}, false
	for i, word := range words {
		switch b, err := named(set, word); {
		case err == nil:
			blocks = append(blocks, b)
		case word == "xml" && i == 0:
			asXML = true
		default:
			more, err := SelectBlocks(ctx, a, set, word, err)
			if err != nil {
				return err
			}
			blocks = append(blocks, more...)
		}
	}
	defer noteSettings(ctx, a, blocks)
	if asXML {
		return showXML(ctx, a, set, blocks, len(words) == 1)
	}
	return ShowBlocks(a, blocks)
}

// noteSettings tells of the settings that override the text of shown resources. crmsh would
// show them as meta-attributes.
func noteSettings(ctx context.Context, a *console.App, blocks []ShownBlock) {
	if a.DraftInUse() != "" || len(blocks) == 0 {
		return
	}
	all, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return // the text is what was asked for
	}
	keys := keysIn(blocks)
	for _, name := range mapkeys.Sorted(all.Settings.Resources) {
		set := all.Settings.Resources[name]
		for _, pair := range [][2]string{{"target-role", set.TargetRole}, {"is-managed", set.Managed}, {"maintenance", set.Maintenance}} {
			if keys[name] && pair[1] != "" {
				a.Note("%s: %s was set to %s by %s, which overrides this configuration", name, pair[0], pair[1], set.By)
			}
		}
	}
}

// keysIn are the objects that blocks define.
func keysIn(blocks []ShownBlock) map[string]bool {
	keys := map[string]bool{}
	for _, b := range blocks {
		entries, _ := hclindex.Of([]byte(b.Text))
		for _, e := range entries {
			keys[e.Key] = true
		}
	}
	return keys
}

// ShowBlocks prints pieces of the configuration.
func ShowBlocks(a *console.App, blocks []ShownBlock) error {
	return a.ShowAsIs(blocks, func() string {
		texts := lists.Map(blocks, func(b ShownBlock) string { return strings.TrimRight(b.Text, "\n") + "\n" })
		return a.Source(strings.Join(slices.Compact(texts), "\n"))
	})
}

// SelectBlocks lists the blocks for a selector. If the word is none, it returns notFound.
func SelectBlocks(ctx context.Context, a *console.App, set config.Set, word string, notFound error) ([]ShownBlock, error) {
	d, err := decode(ctx, a, set)
	if err != nil {
		return nil, err
	}
	var keys, kinds []string
	switch selector, value, _ := strings.Cut(word, ":"); {
	case word == "changed":
		return changedBlocks(ctx, a, blocksOf(set, d))
	case selector == "type":
		if !slices.Contains(typeNames(), value) {
			return nil, exit.Errorf(exit.Usage, "there is no type %q; valid types: %s", value, strings.Join(typeNames(), ", "))
		}
		kinds = append([]string{value}, crmshTypes[value]...)
	case word == "cluster", word != "" && word == d.Cluster.Name:
		keys = []string{hclindex.Cluster}
	case selector == "tag":
		i := slices.IndexFunc(d.Policy.Tags, func(t policy.Tag) bool { return t.ID == value })
		if i < 0 {
			return nil, exit.Errorf(exit.NoSuchObject, "there is no tag %s", value)
		}
		keys = d.Policy.Tags[i].Members
	case selector == "related":
		keys, err = constraintsOn(d.Policy, value)
		keys = append(keys, value)
	case slices.Contains(d.Names.Constraints, word):
		keys = []string{word}
	default:
		return nil, notFound
	}
	return slices.DeleteFunc(blocksOf(set, d), func(b ShownBlock) bool {
		return !slices.Contains(keys, b.Key) && !slices.Contains(kinds, b.kind) && (b.kind != "defaults" || !slices.Contains(kinds, b.Key))
	}), err
}

// changedBlocks keeps the blocks that the working copy has added or changed.
func changedBlocks(ctx context.Context, a *console.App, blocks []ShownBlock) ([]ShownBlock, error) {
	if a.Draft == nil {
		return nil, nil // outside the shell, every change is committed at once
	}
	base := a.Draft.Base.Set()
	d, err := decode(ctx, a, base)
	if err != nil {
		return nil, err
	}
	old := blocksOf(base, d)
	return slices.DeleteFunc(blocks, func(b ShownBlock) bool { return slices.Contains(old, b) }), nil
}

func completeSelectors(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		objects, _ := a.CompleteObjects(cmd, args, prefix)
		if prefix == "" {
			return objects, console.WordsOnly
		}
		n, words := a.Names(cmd), []string{"xml", "changed"}
		for i, values := range [][]string{typeNames(), n.Tags, n.Resources} {
			for _, value := range values {
				words = append(words, [...]string{"type:", "tag:", "related:"}[i]+value)
			}
		}
		return append(objects, console.Matching(words, args, prefix)...), console.WordsOnly
	}
}

// NamePatterns checks shell patterns. crmsh's report takes regular expressions, mostly of the
// form "passw.*", which must not silently match nothing.
func NamePatterns(given []string) (out []string, err error) {
	for _, p := range given {
		if _, err := path.Match(p, ""); err != nil || strings.ContainsAny(p, "|()^$+") {
			return nil, exit.Errorf(exit.Usage, "%q is not a shell pattern such as 'user*'", p)
		}
		out = append(out, strings.ReplaceAll(p, ".*", "*"))
	}
	return out, nil
}

// idsIn lists the names of a resource, of its members, and of their templates.
func idsIn(r policy.Resource) []string {
	ids := []string{r.ID}
	if r.Template != "" {
		ids = append(ids, r.Template)
	}
	for _, child := range r.Children {
		ids = append(ids, idsIn(child)...)
	}
	return ids
}

// constraintsOn names the constraints on the top-level resource that contains name.
func constraintsOn(c *policy.Config, name string) ([]string, error) {
	i := slices.IndexFunc(c.Resources, func(r policy.Resource) bool { return slices.Contains(idsIn(r), name) })
	if i < 0 {
		return nil, exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	}
	family := idsIn(c.Resources[i])
	related := func(id string) bool { return slices.Contains(family, id) }
	for _, t := range c.Tags {
		if slices.ContainsFunc(t.Members, related) {
			family = append(family, t.ID)
		}
	}
	var out []string
	for _, k := range c.Constraints {
		if slices.ContainsFunc(model.Named(k), related) || k.Location != nil && patternMatches(k.Location.Pattern, family[0]) {
			out = append(out, k.ID())
		}
	}
	return out, nil
}

func patternMatches(pattern, id string) bool {
	pattern, inverted := strings.CutPrefix(pattern, "!")
	compiled, err := regexp.CompilePOSIX(pattern)
	return pattern != "" && err == nil && compiled.MatchString(id) != inverted
}
