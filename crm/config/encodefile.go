package config

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// fileArguments passes the plain arguments of a file to put. Those that are not set are "".
func fileArguments(f File, put func(name, value string)) {
	if f.Name != f.Path {
		put("path", f.Path)
	}
	if f.Mode != 0 {
		put("mode", fmt.Sprintf("%04o", f.Mode))
	}
	put("owner", f.Owner)
	put("check", f.Check)
	put("then", f.Then)
	if f.Repair {
		put("drift", "repair")
	}
}

// fleet writes files, secrets and who may run commands.
func (w *writer) fleet(d *Decoded) {
	for _, s := range d.Secrets {
		w.line("\nsecret %s {}", quoted(s.Name))
	}
	for _, f := range d.Files {
		w.file(f)
	}
	if f := d.Cluster.Fleet; f.Off || len(f.Allow) > 0 {
		w.open("fleet")
		if f.Off {
			w.raw("run", `"off"`)
		}
		if len(f.Allow) > 0 {
			w.raw("allow", "{ "+strings.Join(lists.Map(mapkeys.Sorted(f.Allow), func(group string) string { return quoted(group) + " = " + textList(f.Allow[group]) }), ", ")+" }")
		}
		w.close()
	}
}

func (w *writer) file(f File) {
	w.open("file", f.Name)
	fileArguments(f, func(name, value string) {
		if value != "" {
			w.raw(name, quoted(value))
		}
	})
	if len(f.On) > 0 {
		w.raw("on", w.targets(f.On, locatable))
	}
	if len(f.Reload) > 0 {
		w.raw("reload", w.targets(f.Reload, placeable))
	}
	if len(f.Restart) > 0 {
		w.raw("restart", w.targets(f.Restart, placeable))
	}
	content, inline := textExpression(f.Content)
	if f.Template {
		content, inline = string(f.Content), true
	}
	if inline {
		w.raw("content", content)
		w.close()
		return
	}
	source := strings.ReplaceAll(f.Path[1:], "/", "%")
	w.raw("source", quoted(source))
	w.close()
	w.line("\n%s", attachmentText(source, f.Content))
}

func (l *listing) fleet() {
	for _, s := range l.d.Secrets {
		l.add("secret", s.Name, s.Pos)
	}
	for _, f := range l.d.Files {
		o := l.add("file", f.Name, f.Pos)
		fileArguments(f, o.arg)
		o.arg("on", strings.Join(f.On, ", "))
		o.arg("reload", strings.Join(f.Reload, ", "))
		o.arg("restart", strings.Join(f.Restart, ", "))
		switch content := string(f.Content); {
		case f.Masked:
			o.hide("content", content)
		case !utf8.ValidString(content) || strings.ContainsRune(content, 0):
			o.arg("content", fmt.Sprintf("%d bytes with the SHA-256 %x", len(content), sha256.Sum256(f.Content)))
		case f.Template:
			o.arg("template", content)
		default:
			o.arg("content", content)
		}
	}
	if c := l.d.Cluster; c.Fleet.Off || len(c.Fleet.Allow) > 0 {
		o := l.add("fleet", "fleet", c.FleetPos)
		if c.Fleet.Off {
			o.arg("run", "off")
		}
		for _, group := range mapkeys.Sorted(c.Fleet.Allow) {
			o.arg("allow."+group, strings.Join(c.Fleet.Allow[group], ", "))
		}
	}
}
