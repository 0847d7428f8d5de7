// Package hclformat quotes Go strings as HCL string literals, using hclwrite.
package hclformat

import (
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"
)

// Quote writes a text as an HCL string in which nothing is a template. The text is normalized (NFC), as HCL does on reading.
func Quote(s string) string { return string(hclwrite.TokensForValue(cty.StringVal(s)).Bytes()) }

// Format lays a document out by changing blanks only. It ignores syntax errors.
//
// Deprecated: Use [hclwrite.Format].
func Format(src []byte) []byte { return hclwrite.Format(src) }

// Token is a piece of a document and the blanks before it.
//
// Deprecated: Use [hclwrite.Token].
type Token = hclwrite.Token

// Tokens is a list of tokens.
//
// Deprecated: Use [hclwrite.Tokens].
type Tokens = hclwrite.Tokens
