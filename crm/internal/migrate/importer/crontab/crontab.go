package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// Options say what a crontab does not.
type Options struct {
	User     string // whose crontab it is; then no line names a user
	System   bool   // each line names a user
	Timezone string // of the machine on which cron ran; by default that of Host
	Dialect  string // Debian or Cronie; by default that of Host

	Host fs.FS  // the root directory of that machine, or nil
	Dir  string // the directory that relative file names start from
}

// Reader collects the jobs of crontabs.
type Reader struct {
	Options
	Jobs    []config.Job
	Remarks []model.Remark

	at          policy.Pos
	environment map[string]string
	shell, zone string

	names     map[string]bool   // in use
	suffixes  map[string]int    // the last number appended to a name
	inherited map[string]string // the variables that cron gets from PAM
	limits    []limit           // not reported yet
}

// NewReader reads the settings of the host. taken are the names that no job may get.
func NewReader(opt Options, taken []string) (r *Reader, err error) {
	r = &Reader{Options: opt, names: map[string]bool{}, suffixes: map[string]int{}}
	for _, name := range slices.Concat(reserved, taken) {
		r.names[name] = true
	}
	if r.Host != nil {
		err = r.readHost()
	}
	r.Dialect = cmp.Or(r.Dialect, Cronie)
	return r, err
}

var (
	entry      = model.Pattern(`^-?((?i:@(?:reboot|hourly|daily|midnight|weekly|monthly|yearly|annually))|[*\d~][\d*,/~-]*(?:[ \t]+\S+){4})(?:[ \t]+(.*))?$`)
	assignment = model.Pattern(`^("[^"]*"|'[^']*'|[^\s="']+)[ \t]*=[ \t]*(.*)$`)
	variable   = model.Pattern(`^[A-Za-z_]\w*$`)
	account    = model.Pattern(`^[a-z_][a-z0-9_.-]*$`)
	plainWords = model.Pattern(`^/[\w/.,:=+@% \t-]*$`)
	heading    = model.Pattern(`^m\s+h\s+dom\b`)
	random     = model.Pattern(`(\d*)~\d*`)
	ownUpkeep  = model.Pattern(`run-parts\b.* /etc/cron\.|anacron`)
)

// lines are those of a text, without the blanks around them.
func lines(text string) []string {
	all := strings.Split(text, "\n")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// Recognize says whether the first line of a text, but for comments and variables, begins with a schedule.
func Recognize(text []byte) bool {
	for line := range strings.FieldsFuncSeq(string(text), func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = strings.Join(strings.Fields(line[:min(len(line), 4096)]), " "); entry().MatchString(line) {
			return true
		} else if line != "" && line[0] != '#' && !assignment().MatchString(line) {
			return false
		}
	}
	return false
}

func (r *Reader) remark(format string, args ...any) {
	r.Remarks = append(r.Remarks, model.Remark{Pos: r.at, Text: fmt.Sprintf(format, args...)})
}

// Read adds the jobs of one file.
func (r *Reader) Read(file, text string) error {
	r.at, r.environment, r.shell, r.zone = policy.Pos{File: file, Line: 1}, r.inherited, "", r.Timezone
	all, before := lines(text), len(r.Jobs)
	owner, system := r.form(r.absolute(file), all)
	for i, line := range all {
		r.at.Line = i + 1
		found, set := entry().FindStringSubmatch(line), assignment().FindStringSubmatch(line)
		switch {
		case line == "" || line[0] == '#':
		case found != nil:
			spec := jobstate.Spec{User: owner, Description: description(all[:i])}
			spec.Schedule, spec.Command = splitEntry(found[1], found[2])
			if system {
				spec.User, spec.Command = firstWord(spec.Command)
			}
			if err := r.add(spec); err != nil {
				return fmt.Errorf("%s:%d: %w", file, r.at.Line, err)
			}
		case set != nil:
			r.set(unquoted(set[1]), unquoted(set[2]))
		default:
			return fmt.Errorf("%s:%d: expected NAME=VALUE, or five schedule fields followed by a command; cron does not support continuation lines", file, r.at.Line)
		}
	}
	if r.at.Line = 1; len(r.Jobs) > before {
		r.remark("each job runs on one node, without overlapping runs, and catches up once after missed runs; remove the imported lines from the crontabs of all nodes")
	}
	return nil
}

// services are accounts that no usual program is named after.
var services = []string{"root", "www-data", "postgres", "nobody", "apache", "daemon", "oracle", "tomcat", "deploy", "ubuntu", "admin", "list", "amavis"}

// form tells a user's crontab from the system's, whose lines name their users.
func (r *Reader) form(file string, all []string) (owner string, system bool) {
	switch folder := path.Base(path.Dir(file)); {
	case r.User != "" || r.System:
		return r.User, r.System
	case folder == "cron.d" || folder == "etc" && path.Base(file) == "crontab":
		return "", true
	case (folder == "crontabs" || folder == "tabs" || strings.Contains(file, "spool/cron/")) && account().MatchString(path.Base(file)):
		return path.Base(file), false
	}
	may, known := true, false
	for _, line := range all {
		if found := entry().FindStringSubmatch(line); found != nil {
			_, command := splitEntry(found[1], found[2])
			word, rest := firstWord(command)
			may, known = may && account().MatchString(word) && rest != "", known || slices.Contains(services, word)
		}
	}
	switch {
	case may && known:
		r.remark("the word after each schedule is read as a user; if this is a user's own crontab, import it with --user NAME")
	case may:
		r.remark("the word after each schedule is read as a program to run as root; use --user NAME to run as another user, or --system if that word is a user name")
	default:
		r.remark("the owner of this crontab is unknown, so its jobs run as root; to run them as another user, import it with --user NAME")
	}
	return "", may && known
}

func firstWord(text string) (word, rest string) {
	if i := strings.IndexAny(text, " \t"); i >= 0 {
		return text[:i], strings.TrimSpace(text[i:])
	}
	return text, ""
}

func unquoted(text string) string {
	if len(text) >= 2 && (text[0] == '"' || text[0] == '\'') && text[len(text)-1] == text[0] {
		return text[1 : len(text)-1]
	}
	return text
}

// description is a comment that stands alone above an entry.
func description(above []string) string {
	n := len(above)
	if n == 0 || !strings.HasPrefix(above[n-1], "#") || n > 1 && strings.HasPrefix(above[n-2], "#") {
		return ""
	}
	if text := strings.TrimSpace(strings.TrimLeft(above[n-1], "#")); !entry().MatchString(text) && !heading().MatchString(text) {
		return text
	}
	return ""
}

// set takes a variable, which holds for the entries below it.
func (r *Reader) set(name, value string) {
	switch {
	case name == "MAILTO" && value != "":
		r.remark("MAILTO is not carried over: output is kept for 'crm job log'; to receive its last lines when a run fails, add an alert \"mail\" with select = [\"jobs\"]")
	case name == "MAILTO", name == "MAILFROM", name == "CONTENT_TYPE", name == "CONTENT_TRANSFER_ENCODING":
	case name == "CRON_TZ" && r.Dialect == Debian:
		r.remark("Debian's cron ignores CRON_TZ, and so does this import; use --cron cronie to apply it")
	case name == "CRON_TZ":
		r.remark("CRON_TZ sets the time zone, as in cronie; Debian's cron ignores it (--cron debian)")
		r.zone = value
	case name == "RANDOM_DELAY", !variable().MatchString(name), strings.HasPrefix(name, program.MarkPrefix):
		r.remark("%.40s is not carried over", name)
	default:
		if name == "SHELL" {
			r.shell = value
		}
		if r.environment = maps.Clone(r.environment); r.environment == nil {
			r.environment = map[string]string{}
		}
		r.environment[name] = secretref.Text(value)
	}
}

func (r *Reader) add(spec jobstate.Spec) error {
	switch {
	case spec.Command == "":
		return errors.New("the command is missing")
	case strings.EqualFold(spec.Schedule, "@reboot"):
		r.remark("@reboot is not carried over: leave the entry in the node's crontab, or configure the command as a resource")
		return nil
	case ownUpkeep().MatchString(spec.Command):
		r.remark("this entry is per-machine housekeeping, and is not carried over: leave it in each node's crontab")
		return nil
	}
	if len(r.Jobs) == jobstate.MaxJobs {
		return fmt.Errorf("too many entries: a cluster has at most %d jobs", jobstate.MaxJobs)
	}
	if err := r.times(&spec); err != nil {
		return err
	}
	if spec.Command, spec.Input = r.splitInput(r.withoutOptions(spec.Command)); spec.Input != "" {
		r.remark(`as in cron, the command ends at the first %%, and the rest is its standard input. For a literal %%, cron requires \%%`)
	}
	if !plainWords().MatchString(spec.Command) || r.shell != "" && r.shell != "/bin/sh" {
		spec.Shell = cmp.Or(r.shell, "/bin/sh")
	}
	r.awaitBackground(&spec)
	r.reportLimits(cmp.Or(spec.User, "root"))
	if spec.User == "root" {
		spec.User = ""
	}
	spec.Environment, spec.Directory = r.environment, r.environment["HOME"]
	spec.Name = r.name(spec.Command)
	r.Jobs = append(r.Jobs, config.Job{Spec: spec, Pos: r.at})
	return nil
}

func (r *Reader) times(spec *jobstate.Spec) error {
	if _, err := schedule.Zone(r.zone); err != nil {
		return err
	}
	if fields := strings.Fields(spec.Schedule); len(fields) == 5 && strings.Contains(spec.Schedule, "~") {
		for i, f := range fields {
			fields[i] = random().ReplaceAllStringFunc(f, func(span string) string { return cmp.Or(random().FindStringSubmatch(span)[1], "00110"[i:i+1]) })
		}
		spec.Schedule = strings.Join(fields, " ")
		r.remark("random times are not supported, so the start of the range is used: %s", spec.Schedule)
	}
	if schedule.IsQuartz(spec.Schedule) {
		r.remark("%.40q is read as a Quartz expression, which begins with seconds; cron does not support that", spec.Schedule)
	} else {
		spec.Schedule = r.limitSteps(spec.Schedule)
	}
	switch _, err := schedule.Parse(spec.Schedule, time.UTC); {
	case errors.Is(err, schedule.ErrNever):
		r.remark("%s never occurs, so the job is imported without a schedule", spec.Schedule)
		spec.Schedule = ""
	case err != nil:
		return fmt.Errorf("%.40q: %w", spec.Schedule, err)
	default:
		spec.Timezone = r.zone
	}
	return nil
}

// splitInput ends a command at its first %. Further ones are the line ends of its input, and \% is a plain one.
func (r *Reader) splitInput(text string) (command, input string) {
	if strings.Contains(text, `\\`) {
		r.remark(`Debian's cron turns \\ in a command into \, and cronie does not; the import assumes --cron %s`, r.Dialect)
	}
	var parts []string
	var part strings.Builder
	for i := 0; i < len(text); i++ {
		switch {
		case strings.HasPrefix(text[i:], `\%`):
			part.WriteByte('%')
			i++
		case strings.HasPrefix(text[i:], `\\`):
			if part.WriteByte('\\'); r.Dialect != Debian || len(parts) > 0 {
				part.WriteByte('\\')
			}
			i++
		case text[i] == '%':
			parts = append(parts, part.String())
			part.Reset()
		default:
			part.WriteByte(text[i])
		}
	}
	parts = append(parts, part.String())
	if len(parts) > 1 {
		input = strings.TrimSuffix(strings.Join(parts[1:], "\n"), "\n") + "\n"
	}
	return strings.TrimSpace(parts[0]), input
}
