package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/corosync"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crmtext"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crontab"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/keepalived"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/paste"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/pcs"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/script"
	"github.com/holdfast-ha/holdfast/policy"
)

// MaxText is the size limit of every format but the CIB, in bytes.
const MaxText = 8 << 20

// File is one input: UTF-8 text, or a compressed CIB.
type File struct {
	Name string
	Text []byte
}

// printed takes the prompts from around a file that was copied from a terminal. Scripts and crmsh text keep theirs
// until they are read.
func printed(files []File) (out []File, remarks []Remark) {
	for _, f := range files {
		if !isXML(f.Text) && len(f.Text) <= MaxText {
			text, said := paste.Printed(f.Name, string(f.Text))
			if len(said) > 0 && slices.Contains([]Format{CIB, Corosync, Keepalived, SBD, Crontab}, Recognize([]byte(text))) {
				f.Text, remarks = []byte(text), append(remarks, said...)
			}
		}
		out = append(out, f)
	}
	return out, remarks
}

// Options adjust an import.
type Options struct {
	Native      bool                // use built-in agents where they do the same
	PreserveIDs bool                // write the ids that nothing refers to
	Agents      config.AgentCatalog // nil: agents are not asked

	// Variables are the values that a script takes from outside: "VIP", or "1" for
	// its first argument. Without a cluster, one that is missing can become an HCL variable.
	Variables map[string]string

	// Existing names the objects of the cluster that the result is added to, which
	// constraints may refer to. It is nil if there is no cluster to ask.
	Existing []string

	// Include reads the files that a keepalived.conf includes. If it is nil, each include
	// gives a remark.
	Include keepalived.Include

	Crontab crontab.Options
}

// Remark is something that a person should look at.
type Remark = model.Remark

// Result is a finished translation.
type Result struct {
	Text    []byte
	Decoded *config.Decoded // what Text means

	Remarks  []Remark // what was changed or left out
	Findings []Remark // the warnings and errors of Text, at their source lines

	Invalid bool // Text has errors
	Altered bool // Text does not mean what was read, which is a bug
}

// Import translates files into one document. CIBs are read first, so that the
// commands in other files can change what they define.
func Import(files []File, opt Options) (*Result, error) {
	files, remarks := printed(files)
	r, err := translate(files, opt)
	if err == nil {
		r.Remark(remarks...)
	}
	return r, err
}

// Remark adds remarks in their places.
func (r *Result) Remark(more ...Remark) { r.Remarks = sorted(slices.Concat(r.Remarks, more)) }

func translate(files []File, opt Options) (*Result, error) {
	if slices.ContainsFunc(files, isKeepalived) {
		return importKeepalived(files, opt)
	}
	if slices.ContainsFunc(files, isCrontab) {
		return importCrontabs(files, opt)
	}
	r, err := importPacemaker(files, opt)
	if err != nil && opt.Existing == nil {
		return withVariables(files, opt, err)
	}
	return r, err
}

func importPacemaker(files []File, opt Options) (*Result, error) {
	in := newReader(opt)
	for _, cibs := range []bool{true, false} {
		for _, f := range files {
			if isXML(f.Text) != cibs {
				continue
			}
			if err := in.read(f); err != nil {
				return nil, err
			}
		}
	}
	if err := cmp.Or(in.crmsh.Resolve(), in.cluster.CheckReferences(opt.Existing)); err != nil {
		return nil, err
	}
	adapt(in.cluster, opt)
	return write(in.cluster, opt, slices.ContainsFunc(files, func(f File) bool { return !isXML(f.Text) })), nil
}

func isXML(text []byte) bool { return Compressed(text) || strings.HasPrefix(firstStatement(text), "<") }

// reader passes each file to the package for its format.
type reader struct {
	cluster   *model.Cluster
	crmsh     *crmtext.Reader
	pcs       *pcs.Reader
	variables map[string]string
}

func newReader(opt Options) *reader {
	c := model.New()
	in := &reader{cluster: c, variables: opt.Variables, pcs: &pcs.Reader{Cluster: c, Agents: opt.Agents}}
	in.crmsh = &crmtext.Reader{Cluster: c, XML: func(text string, at policy.Pos) error {
		return in.readCIB(File{Name: at.File, Text: []byte(strings.Repeat("\n", at.Line-1) + text)})
	}}
	return in
}

// colour matches the escape sequences in output that was captured from a terminal.
var colour = model.Pattern("\x1b(\\[[0-9;?]*[a-zA-Z]|\\(B)")

var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\n\ufeff", "\n")

func (in *reader) read(f File) error {
	if isXML(f.Text) {
		return in.readCIB(f)
	}
	if err := withinLimit(f); err != nil {
		return err
	}
	text := strings.TrimRight(lineEnds.Replace(colour().ReplaceAllString(string(f.Text), "")), "\x1a\x00")
	text = in.mended(f.Name, text, paste.Spaces)
	switch Recognize([]byte(text)) {
	case Crmsh:
		return in.crmsh.Read(in.mended(f.Name, text, withoutCommands, paste.Punctuation), policy.Pos{File: f.Name, Line: 1})
	case Script:
		return in.readScript(f.Name, text)
	case Corosync:
		return corosync.Read(in.cluster, f.Name, in.mended(f.Name, text, paste.Punctuation))
	case SBD:
		return in.readSBD(f.Name, in.mended(f.Name, text, paste.Punctuation))
	case HCL:
		return fmt.Errorf("%s is HCL already, and needs no import: use 'crm apply'", f.Name)
	}
	switch first := firstStatement([]byte(text)); {
	case first == "":
		return fmt.Errorf("%s: empty: there is nothing to import", f.Name)
	case strings.HasPrefix(first, "Cluster Name:"), strings.HasPrefix(first, "Resource"):
		return fmt.Errorf("%s:1: this is a listing of 'pcs config', which is not complete enough to import: use the output of 'pcs cluster cib'", f.Name)
	}
	return fmt.Errorf("%s:1: this is not a CIB, crmsh text, a script of pcs or crm commands, a corosync.conf, a keepalived.conf or a crontab", f.Name)
}

// mended passes a text through repairs, and keeps their remarks.
func (in *reader) mended(file, text string, repairs ...func(file, text string) (string, []Remark)) string {
	for _, repair := range repairs {
		var remarks []Remark
		text, remarks = repair(file, text)
		in.cluster.Remarks = append(in.cluster.Remarks, remarks...)
	}
	return text
}

func withinLimit(f File) error {
	if len(f.Text) > MaxText {
		return fmt.Errorf("%s:%d: the file exceeds %d MiB here, which is the limit for all formats except a CIB", f.Name, 1+bytes.Count(f.Text[:MaxText], []byte("\n")), MaxText>>20)
	}
	return nil
}

// readSBD reads /etc/sysconfig/sbd, which consists of shell assignments. Its
// comments are the distribution's, and are dropped.
func (in *reader) readSBD(file, text string) error {
	values, err := script.Read(model.New(), file, text, nil, func(script.Command) (bool, error) { return false, nil })
	in.cluster.At = policy.Pos{File: file}
	in.cluster.SetSBD(model.List(values["SBD_DEVICE"]))
	return err
}

func isKeepalived(f File) bool { return Recognize(f.Text) == Keepalived }

// importKeepalived translates the files of keepalived's nodes. They have no CIB in between, so
// they cannot be mixed with the other formats.
func importKeepalived(files []File, opt Options) (*Result, error) {
	var own []keepalived.File
	for _, f := range files {
		if !isKeepalived(f) {
			return nil, fmt.Errorf("%s:1: this is not a keepalived.conf, but other input files are: import them separately", f.Name)
		}
		if err := withinLimit(f); err != nil {
			return nil, err
		}
		own = append(own, keepalived.File(f))
	}
	made, err := keepalived.Translate(own, opt.Include)
	if err != nil {
		return nil, err
	}
	r := &Result{Text: made.Text, Remarks: sorted(made.Remarks)}
	var found config.Diagnostics
	r.Decoded, found = decode(r.Text, opt.Agents)
	if r.Invalid = found.HasErrors(); r.Invalid {
		found = found.Errors()
	}
	entries := entriesFor(r.Text, found)
	for _, d := range found {
		e := entryAt(entries, d)
		f := finding(model.New(), e, d)
		f.Pos = made.Origins[e.Name]
		r.Findings = append(r.Findings, f)
	}
	r.Findings = sorted(r.Findings)
	return r, nil
}
