package config

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode/utf8"

	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// hasFleet reports whether the fleet block has a setting other than its defaults.
func hasFleet(c *Cluster) bool { return len(fleetArguments(c).listed()) > 0 || len(c.Fleet.Allow) > 0 }

// fleet writes files, secrets and who may run commands.
func (w *writer) fleet(d *Decoded) {
	for _, s := range d.Secrets {
		w.line("\nsecret %s {}", quoted(s.Name))
	}
	for _, f := range d.Files {
		w.file(f)
	}
	if f := d.Cluster.Fleet; hasFleet(&d.Cluster) {
		w.open("fleet")
		fleetArguments(&d.Cluster).write(w)
		if len(f.Allow) > 0 {
			w.raw("allow", "{ "+strings.Join(lists.Map(mapkeys.Sorted(f.Allow), func(group string) string { return quoted(group) + " = " + textList(f.Allow[group]) }), ", ")+" }")
		}
		w.close()
	}
}

func (w *writer) file(f File) {
	w.open("file", f.Name)
	if f.Name != f.Path {
		w.raw("path", quoted(f.Path))
	}
	fileArguments(&f).write(w)
	content, inline := textExpression(f.Content)
	if f.Template {
		content, inline = string(f.Content), true
	}
	if f.Purge {
		w.raw("purge", "true")
	}
	if inline && !f.Directory {
		w.raw("content", content)
		w.close()
		return
	}
	source := strings.ReplaceAll(f.Path[1:], "/", "%")
	w.raw("source", quoted(source))
	w.close()
	w.line("\n%s", attachmentText(source, Attachment{f.Content, f.Directory, f.Entries}))
}

func (l *listing) fleet() {
	for _, s := range l.d.Secrets {
		l.add("secret", s.Name, s.Pos)
	}
	for _, f := range l.d.Files {
		o := l.add("file", f.Name, f.Pos)
		if f.Name != f.Path {
			o.arg("path", f.Path)
		}
		fileArguments(&f).list(o, "")
		switch {
		case f.Directory:
			o.directory(f.Spec)
		case f.Template && !f.Masked:
			o.content("template", f.Spec, false)
		case len(f.Content) > 0:
			o.content("content", f.Spec, f.Masked)
		}
	}
	if c := &l.d.Cluster; hasFleet(c) {
		o := l.add("fleet", "fleet", c.FleetPos)
		fleetArguments(c).list(o, "")
		for _, group := range mapkeys.Sorted(c.Fleet.Allow) {
			o.list("allow."+group, c.Fleet.Allow[group])
		}
	}
}

// entryPrefix begins the name of an argument that is a file of a directory.
const entryPrefix = "entry "

func (o *object) directory(f nodefile.Spec) {
	o.arg("directory", plain.Count(len(f.Entries), "file"))
	if f.Purge {
		o.arg("purge", "true")
	}
	for _, e := range f.Entries {
		if o.content(entryPrefix+e.Name, f.Member(e), false); e.Mode != 0o644 {
			o.arg("mode of "+e.Name, modeText(e.Mode))
		}
	}
}

func (o *object) content(name string, f nodefile.Spec, masked bool) {
	text := string(f.Content)
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		text = fmt.Sprintf("%d bytes with the SHA-256 %x", len(text), sha256.Sum256(f.Content))
	}
	o.args = append(o.args, argument{name: name, value: text, masked: masked || f.Private() || secretive.Value(text), content: true})
}
