package callback

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/plain"
)

// element is one element of an XML document, without the text between elements.
type element struct {
	XMLName  xml.Name
	Attrs    []xml.Attr `xml:",any,attr"`
	Children []*element `xml:",any"`
}

// newElement makes an element with attributes: name, value, name, value …
func newElement(name string, attributes ...any) *element {
	e := &element{XMLName: xml.Name{Local: name}}
	for i := 0; i < len(attributes); i += 2 {
		e.set(fmt.Sprint(attributes[i]), attributes[i+1])
	}
	return e
}

// set changes an attribute, or adds it behind the others.
func (e *element) set(name string, value any) *element {
	a := xml.Attr{Name: xml.Name{Local: name}, Value: fmt.Sprint(value)}
	for i := range e.Attrs {
		if e.Attrs[i].Name == a.Name {
			e.Attrs[i] = a
			return e
		}
	}
	e.Attrs = append(e.Attrs, a)
	return e
}

// optional is set for a value that is left out when it is empty.
func (e *element) optional(name, value string) *element {
	if value == "" {
		return e
	}
	return e.set(name, value)
}

func (e *element) add(children ...*element) *element {
	e.Children = append(e.Children, children...)
	return e
}

// addFilled adds those of the children that have children themselves.
func (e *element) addFilled(children ...*element) *element {
	for _, c := range children {
		if len(c.Children) > 0 {
			e.add(c)
		}
	}
	return e
}

// attribute is the value of an attribute, or "".
func (e *element) attribute(name string) string {
	for _, a := range e.Attrs {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// withID finds the element that has an id, e or one below it; nil if there is none.
// References to an object have its id too, and do not count.
func (e *element) withID(id string) *element {
	if e.attribute("id") == id && !strings.HasSuffix(e.XMLName.Local, "_ref") {
		return e
	}
	for _, c := range e.Children {
		if found := c.withID(id); found != nil {
			return found
		}
	}
	return nil
}

// write prints an element as Pacemaker's commands do: one a line, so that grep finds whole ones.
func (e *element) write(w io.Writer, depth int) {
	indent := strings.Repeat("  ", depth)
	fmt.Fprintf(w, "%s<%s", indent, e.XMLName.Local)
	for _, a := range e.Attrs {
		fmt.Fprintf(w, " %s=\"%s\"", a.Name.Local, plain.XML(a.Value))
	}
	if len(e.Children) == 0 {
		fmt.Fprintln(w, "/>")
		return
	}
	fmt.Fprintln(w, ">")
	for _, c := range e.Children {
		c.write(w, depth+1)
	}
	fmt.Fprintf(w, "%s</%s>\n", indent, e.XMLName.Local)
}
