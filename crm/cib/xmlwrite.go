package cib

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	printable "github.com/holdfast-ha/holdfast/internal/plain"
)

// newElement makes an element; attributes come as name and value in turn, and
// those with an empty value are left out.
func newElement(name string, attrs ...string) *element { return (&element{name: name}).with(attrs...) }

// with adds attributes as newElement does.
func (e *element) with(attrs ...string) *element {
	for i := 0; i+1 < len(attrs); i += 2 {
		if attrs[i+1] != "" {
			e.set(attrs[i], attrs[i+1])
		}
	}
	return e
}

// set adds an attribute, an empty one too.
func (e *element) set(name, value string) {
	e.attrs = append(e.attrs, attribute{name, value})
}

func (e *element) add(children ...*element) *element {
	e.children = append(e.children, children...)
	return e
}

// setOptional adds an attribute unless its value is nil.
func (e *element) setOptional(name string, value *string) {
	if value != nil {
		e.set(name, *value)
	}
}

// write prints the tree with two blanks for each level. An element named "!" is
// a comment.
func (e *element) write(w io.Writer) error {
	if err := e.checkNames(); err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, `<?xml version="1.0" encoding="UTF-8"?>`)
	e.print(out, 0)
	return out.Flush()
}

func (e *element) print(out *bufio.Writer, depth int) {
	indent := strings.Repeat("  ", depth)
	out.WriteString(indent)
	if e.name == "!" {
		fmt.Fprintf(out, "<!-- %s -->\n", strings.ReplaceAll(printable.Part(e.attr("text")), "--", "- -"))
		return
	}
	if slices.ContainsFunc(e.attrs, func(a attribute) bool { return strings.ContainsFunc(a.value, notXML) || !utf8.ValidString(a.value) }) {
		out.WriteString("<!-- below, U+FFFD stands for characters that XML cannot hold -->\n" + indent)
	}
	out.WriteString("<" + e.name)
	for _, a := range e.attrs {
		fmt.Fprintf(out, ` %s="%s"`, a.name, printable.XML(a.value))
	}
	if len(e.children) == 0 {
		out.WriteString("/>\n")
		return
	}
	out.WriteString(">\n")
	for _, c := range e.children {
		c.print(out, depth+1)
	}
	fmt.Fprintf(out, "%s</%s>\n", indent, e.name)
}

// checkNames reports a name that XML cannot hold.
func (e *element) checkNames() error {
	for _, a := range e.attrs {
		if !isXMLName(a.name) {
			return fmt.Errorf("<%s id=%q>: %q cannot be the name of an attribute in XML", e.name, e.attr("id"), a.name)
		}
	}
	if e.name != "!" && !isXMLName(e.name) {
		return fmt.Errorf("%q cannot be the name of an element in XML", e.name)
	}
	for _, c := range e.children {
		if err := c.checkNames(); err != nil {
			return err
		}
	}
	return nil
}

// notXML is true of most control characters, for which XML has no form at all.
func notXML(r rune) bool {
	return r < 0x20 && r != '\t' && r != '\n' && r != '\r' || r >= 0xd800 && r <= 0xdfff || r == 0xfffe || r == 0xffff || r > 0x10ffff
}

// isXMLName says whether a text can be an id, or the name of an element.
func isXMLName(s string) bool {
	for i, r := range s {
		letter := r == '_' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= 0xc0 && r != 0xd7 && r != 0xf7 && r < 0x2000
		other := r >= '0' && r <= '9' || r == '-' || r == '.'
		if !letter && (i == 0 || !other) {
			return false
		}
	}
	return s != ""
}
