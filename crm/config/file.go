package config

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	nodefile "github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// File is a file block.
type File struct {
	nodefile.Spec
	Name   string     `json:"name"`             // its label: the path, or a name if the path is computed
	Masked bool       `json:"masked,omitempty"` // its content must not be shown
	Pos    policy.Pos `json:"pos,omitzero"`
}

// FileSpecs are the blocks as the nodes get them.
func FileSpecs(files []File) []nodefile.Spec {
	return lists.Map(files, func(f File) nodefile.Spec { return f.Spec })
}

var fileOwner = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([\w.@$-]+)?(:[\w.@$-]+)?$`) })

func fileArguments(f *File) table {
	return table{
		arg("mode", &f.Mode, scalarType((*block).fileMode, modeText, quoted)),
		arg("owner", &f.Owner, asText),
		arg("check", &f.Check, asText.readBy((*block).fileCommand)),
		arg("then", &f.Then, asText.readBy((*block).fileCommand)),
		arg("drift", &f.Repair, either("show", "repair")),
		arg("on", &f.On, namesOfKinds("resource", "resource", "group", "clone", "job")),
		arg("reload", &f.Reload, sorted(namesOfKinds("resource", "resource", "group", "clone"))),
		arg("restart", &f.Restart, sorted(namesOfKinds("resource", "resource", "group", "clone"))),
	}
}

func fleetArguments(c *Cluster) table { return table{arg("run", &c.Fleet.Off, either("root", "off"))} }

// file reads a file block.
func (d *decoder) file(b instance) {
	f := File{Name: b.name, Pos: posOf(b.head())}
	if f.Path = b.name; !strings.HasPrefix(b.name, "/") {
		f.Path = b.required("path", `"/etc/motd"`)
	}
	d.filePath(b.block, f.Path)
	d.fileContent(b.block, &f)
	fileArguments(&f).read(b.block)
	d.fileDirectory(b.block, &f)
	f.On = slices.Compact(slices.Sorted(slices.Values(slices.Concat(f.On, f.Reload, f.Restart))))
	if !fileOwner().MatchString(f.Owner) {
		d.errorf(b.rangeOf("owner"), syntax.WrongValue, "Wrong value", "%.40q is neither USER nor USER:GROUP", f.Owner)
	}
	if len(f.Secrets) > 0 && f.Mode == 0 { // the default would show the secret to all users
		d.errorf(b.head(), syntax.MissingArgument, "Missing argument", "a file with a secret needs a mode, such as mode = \"0600\"")
	}
	b.done()
	d.out.Files = append(d.out.Files, f)
}

// fileCommand reads a shell command. ${path} stays in the text, for the shell to expand.
func (b *block) fileCommand(name string) string {
	outer := b.ctx
	defer func() { b.ctx = outer }()
	b.ctx = outer.NewChild()
	b.ctx.Variables = map[string]cty.Value{"path": cty.StringVal("${path}")}
	return b.text(name)
}

func modeText(bits uint32) string { return fmt.Sprintf("%04o", bits) }

func (b *block) fileMode(name string) (bits uint32) {
	if text := b.text(name); text != "" {
		mode, err := strconv.ParseUint(text, 8, 12)
		if bits = uint32(mode); err != nil || mode == 0 || len(text) < 3 {
			b.d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong value", "%.20q is not a file mode; use octal notation, such as \"0640\"", text)
		}
	}
	return bits
}

// fileDirectory checks the rules that apply to directories.
func (d *decoder) fileDirectory(b *block, f *File) {
	if f.Purge = b.isTrue("purge"); f.Purge && (!f.Directory || strings.Count(f.Path, "/") < 2) {
		d.errorf(b.rangeOf("purge"), syntax.WrongValue, "Wrong value", "purge requires a directory as the source, and is not allowed for a top-level directory such as /etc")
	}
	if !f.Directory {
		return
	}
	count := len(f.Entries)
	for _, o := range d.out.Files {
		count += len(o.Entries)
	}
	if count > nodefile.MaxEntries {
		d.errorf(b.head(), syntax.TooLarge, "Too many files", "managed directories may contain at most %d files in total; use 'crm cp -r' for more", nodefile.MaxEntries)
	} else if err := f.CheckEntries(); err != nil {
		d.errorf(b.head(), syntax.WrongValue, "Wrong directory", "%v", err)
	}
	if i := slices.IndexFunc(f.Entries, func(e nodefile.Entry) bool { return bytes.Contains(e.Content, []byte("PRIVATE KEY-----")) }); i >= 0 {
		d.warnf(b.head(), syntax.SecretInTheOpen, "Key in the configuration", "the private key in %.40q would be stored in the replicated log and in backups; use secret() in a file block outside the directory", f.Entries[i].Name)
	}
}

func (d *decoder) filePath(b *block, path string) {
	i := slices.IndexFunc(d.out.Files, func(o File) bool {
		return o.Path != "" && nodefile.Within(path, o.Path) || nodefile.Within(o.Path, path)
	})
	switch err := nodefile.CheckPath(path); {
	case path == "": // reported as missing
	case err != nil:
		d.errorf(b.head(), syntax.WrongValue, "Wrong path", "%v", err)
	case i >= 0:
		first := d.out.Files[i]
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate file", "the file %s is already defined at %s:%d", first.Path, first.Pos.File, first.Pos.Line)
	case len(d.out.Files) == nodefile.MaxFiles:
		d.errorf(b.head(), syntax.TooLarge, "Too many files", "at most %d files are allowed; use 'crm roll' to distribute archives", nodefile.MaxFiles)
	}
}

// fileContent reads content, or the attachment that source names.
func (d *decoder) fileContent(b *block, f *File) {
	content, source, template := b.attr("content"), b.attr("source"), b.isTrue("template")
	var text []byte // of the source
	switch {
	case (content == nil) == (source == nil):
		d.errorf(b.head(), syntax.MissingArgument, "Missing argument", "a file needs either content = \"…\" or source = \"FILE\"")
		return
	case content != nil:
		rng := content.Expr.Range()
		d.fileTemplate(f, content.Expr, d.files[rng.Filename].text, b.ctx, nil)
	default:
		a, ok := d.attached(source.Expr)
		text, f.Directory, f.Entries = a.Content, a.Directory, a.Entries
		if f.Content = text; template && f.Directory {
			d.errorf(b.rangeOf("template"), syntax.WrongValue, "Wrong template", "a directory cannot be a template; use a file block for each template")
		} else if ok && template {
			d.attachedTemplate(f, source.Expr, b.ctx)
		}
	}
	total := f.Size()
	for _, o := range d.out.Files {
		total += o.Size()
	}
	if len(f.Content) > nodefile.MaxSize || total > nodefile.MaxTotal && total-f.Size() <= nodefile.MaxTotal {
		d.errorf(b.head(), syntax.TooLarge, "File too large", "the size limit is %s per file and %s in total; use 'crm cp' for larger files", bytesize.Text(nodefile.MaxSize), bytesize.Text(nodefile.MaxTotal))
	}
	if first, _, _ := bytes.Cut(text, []byte("\n")); bytes.HasSuffix(first, []byte("\r")) || bytes.HasPrefix(first, []byte("\ufeff")) {
		d.warnf(source.Expr.Range(), syntax.WrongValue, "Saved on Windows", "this file has CRLF line endings or a byte order mark, and is copied to the nodes unchanged; most programs need it converted, e.g. with dos2unix")
	}
	if bytes.Contains(f.Content, []byte("PRIVATE KEY-----")) {
		f.Masked = true
		d.warnf(cmp.Or(content, source).NameRange, syntax.SecretInTheOpen, "Key in the configuration", "this private key would be stored in the replicated log and in backups; use 'crm secret set NAME', and content = \"${secret(\"NAME\")}\\n\"")
	}
}

// checkFiles objects to a "then" that starts, on each node of its file, a unit which may run only once.
func (d *decoder) checkFiles() {
	for _, f := range d.out.Files {
		d.checkFileResources(f)
		for _, r := range static.StartedBy(d.out.Policy.Resources, f.Then) {
			report := d.warnf
			if d.opt.ToRun && !d.opt.Force {
				report = d.errorf
			}
			report(d.lineRange(f.Pos), lint.MayRunTwice, "Runs twice", "the \"then\" command runs on every node that gets this file, and would start a second copy of %s: use try-restart or try-reload-or-restart", r.ID)
		}
	}
}

// SecretBlock asks the cluster to make up a secret.
type SecretBlock struct {
	Name string     `json:"name"`
	Pos  policy.Pos `json:"pos,omitzero"`
}

// secretBlock reads one. Two documents may ask for the same secret.
func (d *decoder) secretBlock(b instance) {
	if !validName(b.name) {
		d.errorf(b.head(), syntax.WrongName, "Wrong name", "%q is not a valid secret name; use letters, digits, _ - and .", b.name)
	}
	if b.done(); !slices.ContainsFunc(d.out.Secrets, func(s SecretBlock) bool { return s.Name == b.name }) {
		d.out.Secrets = append(d.out.Secrets, SecretBlock{b.name, posOf(b.head())})
	}
}

// fleet reads the block that says who may run commands on the nodes.
func (d *decoder) fleet(b instance) {
	c := &d.out.Cluster
	if first := c.FleetPos; first.File != "" {
		d.errorf(b.head(), syntax.WrittenTwice, "Duplicate block", "only one fleet block is allowed; the first is at %s:%d", first.File, first.Line)
		return
	}
	c.FleetPos = posOf(b.head())
	fleetArguments(c).read(b.block)
	if a := b.attr("allow"); a != nil {
		pairs, diags := hcl.ExprMap(a.Expr)
		if diags.HasErrors() {
			d.errorf(a.Expr.Range(), syntax.WrongValue, "Wrong value", "write it as: allow = { GROUP = [\"systemctl status *\"] }")
		}
		for _, p := range pairs {
			d.allowed(p, b.ctx)
		}
	}
	b.done()
}

func (d *decoder) allowed(p hcl.KeyValuePair, ctx *hcl.EvalContext) {
	group, named := d.scalar(p.Key, ctx)
	f := &d.out.Cluster.Fleet
	for _, e := range d.elements(p.Value, ctx) {
		pattern, ok := d.scalar(e, ctx)
		if !named || !ok {
			continue
		}
		if strings.TrimSpace(pattern.text) == "" {
			d.errorf(e.Range(), syntax.WrongValue, "Wrong value", "a pattern must begin with a program, as in \"journalctl *\"")
		}
		if f.Allow == nil {
			f.Allow = map[string][]string{}
		}
		f.Allow[group.text] = append(f.Allow[group.text], pattern.text)
	}
}
