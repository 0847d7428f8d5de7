package config

import (
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
)

// A tracked script takes its node attribute along. A location that read it would then forbid all nodes, or prefer none.

// resultMark begins the name of such an attribute among the names that are gone.
const resultMark = "node.attr."

// noteResults adds the attributes of the tracked scripts in a block.
func noteResults(b *hclsyntax.Block, gone map[string]bool) {
	if b.Type == "resource" && len(b.Labels) == 2 && b.Labels[0] == track.Agent.Type {
		gone[resultMark+b.Labels[1]] = true
	}
	for _, inner := range b.Body.Blocks {
		noteResults(inner, gone)
	}
}

// onlyResultRead names a tracked script that is gone, if a block is a location that reads no other attribute.
func onlyResultRead(b *hclsyntax.Block, gone map[string]bool) (script string) {
	if b.Type != "location" {
		return ""
	}
	for _, rule := range innerOfType(b, "rule") {
		for _, a := range inOrder(rule.Body.Attributes) {
			for _, t := range a.Expr.Variables() {
				name, reads := strings.CutPrefix(traversalText(t), resultMark)
				if reads && !gone[resultMark+name] {
					return ""
				} else if reads {
					script = name
				}
			}
		}
	}
	return script
}
