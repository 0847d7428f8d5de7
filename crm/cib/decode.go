package cib

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

// decode reads any document, and says what is wrong with one that is malformed.
func decode(text []byte, file string) (*element, error) {
	d := xml.NewDecoder(bytes.NewReader(text))
	d.CharsetReader = charset
	p := parser{decoder: d, file: file}
	return p.document()
}

// parser makes a tree of what the decoder finds.
type parser struct {
	decoder *xml.Decoder
	file    string
	root    *element
	open    []*element // begun and not ended, the innermost last
}

func (p *parser) document() (*element, error) {
	for {
		line, _ := p.decoder.InputPos()
		token, err := p.decoder.Token()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = p.token(token, line)
		}
		if err != nil {
			return nil, p.explain(err)
		}
	}
	if p.root == nil {
		return nil, fmt.Errorf("%s: empty: expected a <cib> element", p.file)
	}
	return p.root, nil
}

// explain adds file and line to an error of the decoder.
func (p *parser) explain(err error) error {
	line, _ := p.decoder.InputPos()
	if syntax, ok := errors.AsType[*xml.SyntaxError](err); ok {
		return fmt.Errorf("%s:%d: malformed XML: %s", p.file, syntax.Line, syntax.Msg)
	}
	return fmt.Errorf("%s:%d: %w", p.file, line, err)
}

func (p *parser) token(token xml.Token, line int) error {
	switch t := token.(type) {
	case xml.StartElement:
		return p.start(t, line)
	case xml.EndElement:
		p.open = p.open[:len(p.open)-1]
	case xml.CharData:
		if len(p.open) == 0 && strings.TrimSpace(string(t)) != "" {
			return errors.New("malformed XML: text outside of the root element")
		}
	case xml.Directive:
		// A document type with declarations of its own could change what
		// the document says; nobody writes a CIB like that.
		if strings.Contains(string(t), "[") {
			return errors.New("declarations in a document type are not accepted: remove the <!DOCTYPE>")
		}
	}
	return nil
}

func (p *parser) start(t xml.StartElement, line int) error {
	if len(p.open) == MaxDepth {
		return fmt.Errorf("elements are nested more than %d levels deep", MaxDepth)
	}
	attrs, err := attributes(t)
	if err != nil {
		return err
	}
	e := &element{name: t.Name.Local, attrs: attrs, line: line}
	switch {
	case len(p.open) > 0:
		parent := p.open[len(p.open)-1]
		parent.children = append(parent.children, e)
	case p.root != nil:
		return fmt.Errorf("malformed XML: a second root element <%s>", e.name)
	default:
		p.root = e
	}
	p.open = append(p.open, e)
	return nil
}

// attributes drops declarations of name spaces and refuses duplicates.
func attributes(t xml.StartElement) ([]attribute, error) {
	kept := make([]attribute, 0, len(t.Attr))
	seen := make(map[xml.Name]bool, len(t.Attr))
	for _, a := range t.Attr {
		if a.Name.Space == "xmlns" || a.Name == (xml.Name{Local: "xmlns"}) {
			continue
		}
		if seen[a.Name] {
			return nil, fmt.Errorf("malformed XML: attribute %q twice in <%s>", a.Name.Local, t.Name.Local)
		}
		seen[a.Name] = true
		if most := longest(a.Name.Local); len(a.Value) > most {
			return nil, fmt.Errorf("attribute %q of <%s> is %d bytes long, and at most %d are accepted", a.Name.Local, t.Name.Local, len(a.Value), most)
		}
		kept = append(kept, attribute{a.Name.Local, a.Value})
	}
	return kept, nil
}

// charset accepts the encodings that are subsets of, or trivially map to,
// Unicode. UTF-8 never comes here.
func charset(label string, input io.Reader) (io.Reader, error) {
	switch strings.ToLower(label) {
	case "us-ascii", "ascii":
		return input, nil
	case "iso-8859-1", "latin1":
		return &latin1{r: input}, nil
	}
	return nil, fmt.Errorf("encoding %q is not supported: convert the file to UTF-8", label)
}

// latin1 turns ISO 8859-1 into UTF-8.
type latin1 struct {
	r       io.Reader
	pending []byte
}

// Read implements io.Reader.
func (l *latin1) Read(p []byte) (int, error) {
	if len(l.pending) == 0 {
		var raw [4096]byte
		n, err := l.r.Read(raw[:])
		for _, b := range raw[:n] {
			l.pending = append(l.pending, string(rune(b))...)
		}
		if n == 0 {
			return 0, err
		}
	}
	n := copy(p, l.pending)
	l.pending = l.pending[n:]
	return n, nil
}

// plain undoes the compression that recorded inputs come in (pe-input-1.bz2),
// told by the first bytes.
func plain(r io.Reader, file string) (io.Reader, error) {
	buffered := bufio.NewReader(r)
	magic, _ := buffered.Peek(3)
	switch {
	case string(magic) == "BZh":
		return bzip2.NewReader(buffered), nil
	case len(magic) > 1 && magic[0] == 0x1f && magic[1] == 0x8b:
		unzipped, err := gzip.NewReader(buffered)
		if err != nil {
			return nil, fmt.Errorf("%s: gzip: %w", file, err)
		}
		return unzipped, nil
	}
	return buffered, nil
}
