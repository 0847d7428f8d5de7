package importer

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// parents are the elements around each part of a CIB, which "cibadmin --scope" and
// manuals show on its own.
var parents = map[string]string{
	"configuration": "cib",
	"crm_config":    "configuration", "nodes": "configuration", "resources": "configuration", "constraints": "configuration",
	"rsc_defaults": "configuration", "op_defaults": "configuration", "fencing-topology": "configuration",
	"tags": "configuration", "alerts": "configuration", "acls": "configuration",
	"primitive": "resources", "group": "resources", "clone": "resources", "master": "resources", "template": "resources", "bundle": "resources",
	"rsc_location": "constraints", "rsc_colocation": "constraints", "rsc_order": "constraints", "rsc_ticket": "constraints",
	"cluster_property_set": "crm_config", "node": "nodes", "tag": "tags", "alert": "alerts",
}

var (
	// converted matches the declaration of an encoding that the text no longer has.
	converted = model.Pattern(`(?i)^(\s*)<\?xml[^>]*encoding=["'](utf-?(16|32)\w*|iso-8859-1|latin1|windows-1252|cp1252)["'][^>]*>`)

	// firstElement matches everything up to the name of the first element.
	firstElement = model.Pattern(`(?s)^((?:\s|<!--.*?-->|<\?.*?\?>)*)<([\w-]+)`)
)

func (in *reader) readCIB(f File) error {
	text := f.Text
	if m := converted().FindSubmatch(text); m != nil {
		text = slices.Concat(m[1], text[len(m[0]):])
	}
	doc, err := cib.Read(bytes.NewReader(wholeCIB(text)), f.Name)
	if err != nil {
		return err
	}
	in.cluster.AddCIB(doc)
	if err := in.cluster.TooLarge(); err != nil {
		return err
	}
	if !Compressed(text) && bytes.Contains(text, []byte("<!--")) {
		xmlComments(in.cluster, text)
	}
	return nil
}

// wholeCIB wraps a part of a CIB in its parent elements, without moving any line.
func wholeCIB(text []byte) []byte {
	m := firstElement().FindSubmatch(text)
	if m == nil || parents[string(m[2])] == "" {
		return text
	}
	before, after := "", ""
	for name := parents[string(m[2])]; name != ""; name = parents[name] {
		before, after = "<"+name+">"+before, after+"</"+name+">"
	}
	return slices.Concat(m[1], []byte(before), text[len(m[1]):], []byte(after))
}

var sectionKeys = map[string]string{
	"crm_config": hclindex.Options, "rsc_defaults": hclindex.ResourceDefaults, "op_defaults": hclindex.OpDefaults, "fencing-topology": hclindex.Topology,
}

// xmlComments gives each comment to the object that follows it directly, or else to
// the object that it stands in.
func xmlComments(c *model.Cluster, text []byte) {
	d := xml.NewDecoder(bytes.NewReader(text))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	open := []string{""} // the key of the innermost object, for each open element
	for token, err := d.Token(); err == nil; token, err = d.Token() {
		key := open[len(open)-1]
		switch t := token.(type) {
		case xml.Comment:
			for line := range strings.Lines(strings.TrimSpace(string(t))) {
				c.Pending = append(c.Pending, " "+strings.TrimLeft(line, " \t#"))
			}
			continue
		case xml.StartElement:
			if t.Name.Local == "status" {
				return
			}
			if own := elementKey(t, key); c.Origins[own] != nil {
				key = own
			}
			open = append(open, key)
		case xml.EndElement:
			open = open[:len(open)-1]
		default:
			continue
		}
		if key != "" {
			c.Touch(key)
		}
	}
}

func elementKey(e xml.StartElement, outer string) string {
	values := map[string]string{}
	for _, a := range e.Attr {
		values[a.Name.Local] = a.Value
	}
	switch name := e.Name.Local; name {
	case "node":
		return hclindex.NodeKey(values["uname"])
	case "nvpair":
		return hclindex.PairKey(outer, values["name"])
	case "resource_ref", "obj_ref":
		return ""
	default:
		return cmp.Or(sectionKeys[name], values["id"])
	}
}
