package configure

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crontab"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/keepalived"
	"github.com/holdfast-ha/holdfast/policy"
)

// outputForm is the -o of commands that translate configurations.
type outputForm struct {
	chosen string
	forms  []string // the first one is the default
}

func (f *outputForm) String() string { return f.chosen }

func (f *outputForm) Type() string { return "format" }

func (f *outputForm) Set(text string) error {
	if !slices.Contains(f.forms, text) {
		return fmt.Errorf("expected one of %v, not %q", f.forms, text)
	}
	f.chosen = text
	return nil
}

func newOutputForm(forms ...string) *outputForm { return &outputForm{chosen: forms[0], forms: forms} }

// Import is "crm import".
func Import(app *console.App) *cobra.Command {
	form := newOutputForm("hcl", "json")
	dialect := &outputForm{forms: []string{crontab.Debian, crontab.Cronie}}
	var opt importer.Options
	cmd := &cobra.Command{
		Use:   "import FILE…",
		Short: "Translate the configuration of a Pacemaker cluster, of keepalived or of cron",
		Long: `Translate the files of a Pacemaker cluster into one HCL document, or into JSON.
Each FILE ("-": standard input) is recognised by its content: a CIB or a part of
one, crmsh text, a script of pcs or crm commands, corosync.conf, or the settings
of sbd. No cluster is needed, no script is run, and nothing is changed.

A keepalived.conf is translated too, with the files that it includes. Pass the files
of all nodes together to turn their priorities into preferences. Each entry of a
crontab becomes a job, in this machine's time zone.

Notes on standard error list what was replaced or omitted, and suggest a line to add
where you have to decide. Values that Pacemaker tolerates but Holdfast rejects are kept
literally, as in timeout = literal("soon"), with a warning.

Exit codes: 0; 65 when a FILE is malformed or of an unknown type; 66 when it cannot
be read; 78 when the result has errors that you must correct.`,
		Example: "  crm import /var/lib/pacemaker/cib/cib.xml /etc/corosync/corosync.conf > cluster.hcl\n  crm import --native setup.sh\n  cibadmin --query | crm import -\n  crm import lb1/keepalived.conf lb2/keepalived.conf > cluster.hcl\n  crontab -l -u postgres | crm import --user postgres - > jobs.hcl",
		Args:    console.Takes(1, -1, "a file"),
		RunE: func(_ *cobra.Command, args []string) error {
			opt.Crontab.Dialect = dialect.chosen
			return importFiles(app, args, form.chosen, opt)
		},
	}
	cmd.Flags().VarP(form, "output", "o", "print the configuration as hcl or json")
	cmd.Flags().BoolVar(&opt.PreserveIDs, "preserve-ids", false, "keep the IDs of sets, name-value pairs, operations and rules, even if unreferenced")
	cmd.Flags().StringToStringVar(&opt.Variables, "var", nil, "variables and arguments of an imported script: NAME=VALUE, or 1=VALUE for $1")
	cmd.Flags().BoolVar(&opt.Native, "native", false, nativeHelp)
	cmd.Flags().StringVar(&opt.Crontab.User, "user", "", "the user who owns the crontab")
	cmd.Flags().BoolVar(&opt.Crontab.System, "system", false, "read crontabs in system format, with a user name on each line, as in /etc/cron.d")
	cmd.Flags().StringVar(&opt.Crontab.Timezone, "timezone", "", "the time zone of the crontab (default: this machine's)")
	cmd.Flags().Var(dialect, "cron", "the cron implementation that the crontabs are written for: debian or cronie (default: this machine's)")
	_ = cmd.RegisterFlagCompletionFunc("cron", cobra.FixedCompletions(dialect.forms, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	cmd.MarkFlagsMutuallyExclusive("user", "system")
	return cmd
}

const nativeHelp = "import addresses, file systems and services with the built-in agents"

func importFiles(a *console.App, paths []string, form string, opt importer.Options) error {
	in := &sources{}
	for _, name := range paths {
		f, err := in.read(a, name)
		if err != nil {
			return err
		}
		in.files = append(in.files, f)
	}
	r, err := in.translate(opt)
	if err != nil {
		return err
	}
	remarks := slices.Concat(r.Remarks, r.Findings)
	printRemarks(a, remarks)
	if form == "json" && !r.Invalid {
		err = a.PrintJSON(struct {
			*config.Decoded
			Remarks []importer.Remark `json:"remarks,omitempty"`
		}{r.Decoded, remarks})
	} else {
		err = a.PrintAsIs("%s", r.Text)
	}
	return cmp.Or(err, usable(r, strings.Join(paths, ", ")))
}

// sources are the files of an import.
type sources struct {
	files   []importer.File
	remarks []importer.Remark // on their encodings
}

// asUTF8 converts a file. One that is no Unicode does not say what it is, so that gets a remark.
func (s *sources) asUTF8(name string, text []byte) []byte {
	line, wide := 0, bytes.IndexByte(text[:min(len(text), 8)], 0) >= 0
	for l := range bytes.Lines(text) {
		if line++; !wide && !utf8.Valid(l) {
			s.remarks = append(s.remarks, importer.Remark{
				Pos: policy.Pos{File: name, Line: line}, Text: "the file is not UTF-8, so it is read as Windows-1252; if it has another encoding, convert it first:",
				Write: "iconv -f ENCODING -t UTF-8 FILE",
			})
			break
		}
	}
	return console.AsWritten(text)
}

// read reads a file as UTF-8, up to the size of the largest CIB.
func (s *sources) read(a *console.App, name string) (importer.File, error) {
	in := a.In
	if name == "-" {
		name = "standard input"
	} else {
		f, err := os.Open(name)
		if err != nil {
			return importer.File{}, console.FileError(err)
		}
		defer f.Close()
		in = f
	}
	text, err := io.ReadAll(io.LimitReader(in, cib.MaxSize+1))
	switch {
	case err != nil:
		return importer.File{}, exit.Errorf(exit.Data, "%w", err)
	case len(text) > cib.MaxSize:
		return importer.File{}, exit.Errorf(exit.Data, "%s: larger than %d MiB, which is too large for a cluster configuration", name, cib.MaxSize>>20)
	case !importer.Compressed(text):
		text = s.asUTF8(name, text)
	}
	return importer.File{Name: name, Text: text}, nil
}

// included reads the files that a line of keepalived.conf includes.
func (s *sources) included(pattern string) (files []keepalived.File, err error) {
	names, err := filepath.Glob(pattern)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		if info.Size() > importer.MaxText {
			return nil, fmt.Errorf("%s is larger than %d MiB", name, importer.MaxText>>20)
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		files = append(files, keepalived.File{Name: name, Text: s.asUTF8(name, text)})
	}
	return files, nil
}

// translate imports files with the help of this machine's agents.
func (s *sources) translate(opt importer.Options) (r *importer.Result, err error) {
	local, err := daemon.Agents(daemon.DefaultConfig())
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(err, local.Close()) }()
	opt.Include, opt.Crontab.Host = s.included, os.DirFS("/")
	opt.Crontab.Dir, _ = os.Getwd() // without it, file names count as they are given
	opt.Agents = &agentsHere{Catalog: api.NewCatalog(local), root: os.Geteuid() == 0}
	if r, err = importer.Import(s.files, opt); err != nil {
		return nil, exit.Errorf(exit.Data, "%w", err)
	}
	r.Remark(s.remarks...)
	return r, nil
}

func printRemarks(a *console.App, remarks []importer.Remark) {
	for _, r := range remarks {
		a.Note("%s", r)
	}
}

// usable fails for a translation that must not be loaded.
func usable(r *importer.Result, source string) error {
	switch {
	case r.Invalid:
		return exit.Errorf(exit.Config, "the configuration of %s cannot be loaded as it is: correct the errors above", source)
	case r.Altered:
		return exit.Errorf(exit.Software, "internal error: the translation of %s does not match the original configuration; please report this bug with the file", source)
	}
	return nil
}

// exportXML writes what a CIB can hold of a configuration, and tells what not.
func exportXML(a *console.App, d *config.Decoded, doc *cib.Document) error {
	var out bytes.Buffer
	if err := doc.ExportWithStatus(&out); err != nil {
		return exit.Errorf(exit.Data, "%w", err)
	}
	for r := range static.All(d.Policy.Templates, d.Policy.Resources) {
		if r.Class == "holdfast" {
			a.Note("%s: the agent %s is built into Holdfast: Pacemaker cannot run it", r.ID, r.Type)
		}
	}
	for _, j := range d.Jobs {
		a.Note("%s: omitted, because Pacemaker does not support jobs", j.Name)
	}
	for _, f := range d.Files {
		a.Note("%s: omitted, because Pacemaker does not manage files", f.Path)
	}
	for _, alert := range d.Alerts {
		if alert.Kind != "script" {
			a.Note("%s: omitted, because Pacemaker does not support alerts of kind %s", alert.Name, alert.Kind)
		}
	}
	return a.PrintAsIs("%s", out.Bytes())
}
