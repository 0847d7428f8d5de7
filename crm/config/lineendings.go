package config

import (
	"bytes"
	"regexp"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

var (
	carriageReturns = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\r+\n`) })
	paddedMarker    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(<<[\pL\d_-]+)[ \t]+\n`) })
)

// normalizeLines converts CRLF to LF, and removes white space after the opening marker of a heredoc, which HCL
// rejects. Both come from editors and are invisible to the author. Line numbers do not change.
func normalizeLines(text []byte) []byte {
	if bytes.Contains(text, []byte("\r\n")) {
		text = carriageReturns().ReplaceAll(text, []byte("\n"))
	}
	if len(text) > maxDocument || !paddedMarker().Match(text) {
		return text
	}
	// Only the lexer can tell a marker from the same characters inside a heredoc, which must stay as they are.
	tokens, _ := hclsyntax.LexConfig(paddedMarker().ReplaceAll(text, []byte("$1\n")), "", hcl.InitialPos)
	lines := bytes.Split(text, []byte("\n"))
	for _, t := range tokens {
		if i := t.Range.Start.Line - 1; t.Type == hclsyntax.TokenOHeredoc {
			lines[i] = bytes.TrimRight(lines[i], " \t")
		}
	}
	return bytes.Join(lines, []byte("\n"))
}
