// Copyright IBM Corp. 2014, 2026
// SPDX-License-Identifier: MPL-2.0
//
// From github.com/hashicorp/hcl/v2/hclwrite/{tokens,parser}.go: what laying out needs.

package hclformat

import (
	"bytes"

	"github.com/apparentlymart/go-textseg/v15/textseg"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// Format lays a document out by changing blanks only. It ignores syntax errors.
func Format(src []byte) []byte {
	tokens := lex(src)
	format(tokens)
	out := make([]byte, 0, len(src)+len(src)/4)
	for _, t := range tokens {
		out = append(out, bytes.Repeat([]byte(" "), max(0, t.SpacesBefore))...)
		out = append(out, t.Bytes...)
	}
	return out
}

// Token is a piece of a document and the blanks before it.
type Token struct {
	Type         hclsyntax.TokenType
	Bytes        []byte
	SpacesBefore int
}

func (t *Token) asHCLSyntax() hclsyntax.Token {
	return hclsyntax.Token{Type: t.Type, Bytes: t.Bytes}
}

// Tokens is a list of tokens.
type Tokens []*Token

// Columns is the width of the tokens in characters as people count them.
func (ts Tokens) Columns() int {
	n := 0
	for _, t := range ts {
		width, _ := textseg.TokenCount(t.Bytes, textseg.ScanGraphemeClusters)
		n += t.SpacesBefore + width
	}
	return n
}

func lex(src []byte) Tokens {
	found, _ := hclsyntax.LexConfig(src, "", hcl.InitialPos)
	tokens := make([]Token, len(found))
	list := make(Tokens, len(found))
	end := 0
	for i, t := range found {
		tokens[i] = Token{Type: t.Type, Bytes: t.Bytes, SpacesBefore: t.Range.Start.Byte - end}
		list[i] = &tokens[i]
		end = t.Range.End.Byte
	}
	return list
}
