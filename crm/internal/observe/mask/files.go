package mask

import (
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
)

// confidentialContents returns the file contents of a document that must be omitted: those that other users may not
// read, that contain a password, or that are encoded. An attachment without a file block is omitted too.
func confidentialContents(document *hclsyntax.Body) (out []hclsyntax.Expression) {
	add := func(b *hclsyntax.Block, private bool) {
		for _, name := range []string{"content", "text", "base64"} {
			if a := b.Body.Attributes[name]; a != nil {
				if text := strings.Join(literals(a.Expr), ""); private || name == "base64" || file.Mask(text) != text {
					out = append(out, a.Expr)
				}
			}
		}
	}
	users := map[string][]*hclsyntax.Block{} // by source
	for _, b := range document.Blocks {
		if source := b.Body.Attributes["source"]; b.Type == "file" && source != nil {
			users[literal(source.Expr)] = append(users[literal(source.Expr)], b)
		} else if b.Type == "file" {
			add(b, hasPrivateMode(b))
		}
	}
	for _, b := range document.Blocks {
		if b.Type == "attachment" && len(b.Labels) == 1 {
			private := len(users[b.Labels[0]]) == 0 || slices.ContainsFunc(users[b.Labels[0]], hasPrivateMode)
			add(b, private)
			for _, entry := range b.Body.Blocks {
				add(entry, private || hasPrivateMode(entry))
			}
		}
	}
	return out
}

// hasPrivateMode treats a computed mode as private.
func hasPrivateMode(b *hclsyntax.Block) bool {
	a := b.Body.Attributes["mode"]
	if a == nil {
		return false
	}
	mode, err := strconv.ParseUint(literal(a.Expr), 8, 12)
	return err != nil || file.Spec{Mode: uint32(mode)}.Private()
}
