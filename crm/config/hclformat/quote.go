// Copyright IBM Corp. 2014, 2026
// SPDX-License-Identifier: MPL-2.0
//
// From github.com/hashicorp/hcl/v2/hclwrite/generate.go: how a text becomes a string.

package hclformat

import (
	"fmt"
	"strings"
	"unicode"
)

// Quote writes a text as an HCL string in which nothing is a template.
func Quote(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i, r := range s {
		switch r {
		case '\n':
			b.WriteString(`\n`)
		case '\r':
			b.WriteString(`\r`)
		case '\t':
			b.WriteString(`\t`)
		case '"':
			b.WriteString(`\"`)
		case '\\':
			b.WriteString(`\\`)
		case '$', '%':
			b.WriteRune(r)
			if strings.HasPrefix(s[i+1:], "{") {
				b.WriteRune(r) // twice it introduces no template
			}
		default:
			switch {
			case unicode.IsPrint(r):
				b.WriteRune(r)
			case r < 65536:
				fmt.Fprintf(&b, `\u%04x`, r)
			default:
				fmt.Fprintf(&b, `\U%08x`, r)
			}
		}
	}
	b.WriteByte('"')
	return b.String()
}
