package config

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// Job is a job block.
type Job struct {
	jobstate.Spec
	Pos policy.Pos `json:"pos,omitzero"`
}

func jobArguments(j *jobstate.Spec) table {
	return table{
		arg("description", &j.Description, asText),
		arg("command", &j.Command, required(asText, `"/usr/local/bin/backup --all"`)),
		arg("shell", &j.Shell, asText),
		arg("input", &j.Input, asText),
		arg("user", &j.User, asText),
		arg("directory", &j.Directory, asText),
		arg("schedule", &j.Schedule, asText),
		arg("timezone", &j.Timezone, asText),
		arg("timeout", &j.Timeout, asDuration),
		arg("overlap", &j.Overlap, oneOf("skip", "wait", "replace")),
		arg("missed", &j.Missed, oneOf("once", "skip")),
		arg("start-within", &j.StartWithin, asDuration),
		arg("limit", &j.Limit, between(1, 1000)),
		arg("on", &j.EveryNode, either("one-node", "every-node")),
		arg("shards", &j.Shards, between(1, jobstate.MaxShards)),
		arg("on-lost", &j.OnLost, oneOf("fence", "start", "fail")),
		arg("on-drain", &j.OnDrain, oneOf("wait", "stop")),
		arg("background", &j.Background, oneOf("fail", "wait", "stop")),
		arg("renamed-from", &j.RenamedFrom, asText),
		arg("ticket", &j.Ticket, asText),
		arg("after", &j.After, sorted(namesOfKinds("job", "job")).writtenBy((*writer).jobNames)),
	}
}

func retryArguments(j *jobstate.Spec) table {
	return table{
		arg("attempts", &j.Retries, betweenOr(0, 100, 1).writtenBy((*writer).integer)),
		arg("delay", &j.RetryDelay, asDuration),
	}
}

// job reads a job.
func (d *decoder) job(b instance) {
	if len(d.out.Jobs) == jobstate.MaxJobs {
		d.errorf(b.head(), syntax.TooLarge, "Too many jobs", "at most %d jobs are allowed; for similar tasks, submit many runs of one job", jobstate.MaxJobs)
	}
	j := jobstate.Spec{Name: b.name}
	jobArguments(&j).read(b.block)
	d.checkJobCommand(b.block, j)
	d.checkJobSchedule(b.block, j)
	b.checkTicketName(j.Ticket)
	j.Environment = d.environment(b.block, j.Name)
	d.jobPlaces(b.block, &j)
	if retry := b.one("retry"); retry != nil && retry.labels() {
		retryArguments(&j).read(retry)
		retry.done()
	}
	b.done()
	d.ranges[b.name] = b.head()
	d.out.Jobs = append(d.out.Jobs, Job{j, posOf(b.head())})
}

// span reads a length of time that is not negative; 0 if there is none.
func (b *block) span(name string) time.Duration {
	_, v := b.duration(name, true)
	return max(v, 0)
}

func (d *decoder) checkJobCommand(b *block, j jobstate.Spec) {
	wrong := func(name, format string, args ...any) {
		d.errorf(b.rangeOf(name), syntax.WrongValue, "Wrong value", format, args...)
	}
	name, line := "command", j.Command
	if j.Shell != "" {
		name, line = "shell", j.Shell
	}
	switch words, err := program.Words(line); {
	case err != nil:
		wrong(name, "%s cannot be split into words: %v", name, err)
	case line != "" && (len(words) == 0 || words[0] == ""):
		wrong(name, "%s names no program", name)
	case j.Shell == "" && meantForShell(words, line) != "":
		wrong(name, "the command is not run by a shell, so %.20s would be passed as an argument: add shell = \"/bin/sh\", or use single quotes if this is intended", meantForShell(words, line))
	}
	if j.Directory != "" && !strings.HasPrefix(j.Directory, "/") {
		wrong("directory", "directory must be an absolute path")
	}
	if strings.ContainsAny(j.User, " \t\n") {
		wrong("user", "%q is neither USER nor USER:GROUP", j.User)
	}
}

var (
	inQuotes  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`'[^']*'|\\.`) })
	inDoubles = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"[^"]*"`) })
	expansion = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\\$\\{?\\w+|\\$\\(|`") })
	variable  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_]\w*$`) })
)

// meantForShell is the first thing in a command that only a shell would act on, or "". What stands in quotes may
// be meant for a program such as sh or awk.
func meantForShell(words []string, line string) string {
	bare := inDoubles().ReplaceAllString(inQuotes().ReplaceAllString(line, "_"), "_")
	for _, found := range expansion().FindAllString(bare, -1) {
		if !slices.Contains(jobstate.Variables, strings.TrimLeft(found, "${")) {
			return found
		}
	}
	if i := strings.IndexAny(strings.TrimSpace(bare), "|;<>&\n"); i >= 0 {
		return strconv.Quote(strings.TrimSpace(bare)[i : i+1])
	}
	if name, _, assigns := strings.Cut(cmp.Or(words...), "="); assigns && variable().MatchString(name) {
		return name + "="
	}
	return ""
}

// environment reads { NAME = "value" }. A value may be a secret.
func (d *decoder) environment(b *block, job string) map[string]string {
	a := b.attr("environment")
	if a == nil {
		return nil
	}
	pairs, diags := hcl.ExprMap(a.Expr)
	if diags.HasErrors() {
		d.errorf(a.Expr.Range(), syntax.WrongValue, "Wrong value", "write it as: environment = { NAME = \"value\" }")
	}
	var out map[string]string
	for _, p := range pairs {
		name, named := d.scalar(p.Key, b.ctx)
		value, ok := d.scalar(p.Value, b.ctx)
		switch {
		case !named || !ok || value.null:
			continue
		case !variable().MatchString(name.text) || strings.HasPrefix(name.text, program.MarkPrefix):
			d.errorf(p.Key.Range(), syntax.WrongName, "Wrong name", "%q is not a valid variable name; use letters, digits and _, and do not begin with %s", name.text, program.MarkPrefix)
		case out == nil:
			out = map[string]string{name.text: value.param()}
		default:
			out[name.text] = value.param()
		}
		d.checkPair(value, name.text, setKind{secrets: true, owner: job})
	}
	return out
}

func (d *decoder) checkJobSchedule(b *block, j jobstate.Spec) {
	zone, err := schedule.Zone(j.Timezone)
	if err != nil {
		d.errorf(b.rangeOf("timezone"), syntax.WrongValue, "Unknown time zone", "%v", err)
		zone = time.UTC
	}
	if j.Schedule != "" {
		if _, err := schedule.Parse(j.Schedule, zone); err != nil {
			d.errorf(b.rangeOf("schedule"), syntax.WrongValue, "Wrong schedule", "%.40q: %v", j.Schedule, err)
		}
	}
}

func (d *decoder) jobPlaces(b *block, j *jobstate.Spec) {
	for _, word := range []string{"prefers", "avoids"} {
		for _, item := range b.scoredItems(word) {
			if node, ok := d.node(item.name, item.ctx); ok && word == "prefers" {
				j.Nodes = append(j.Nodes, jobstate.Tie{Name: node, Score: item.points()})
			} else if ok {
				j.Nodes = append(j.Nodes, jobstate.Tie{Name: node, Score: -item.points()})
			}
		}
	}
	for _, item := range b.scoredItems("with") {
		if t, ok := d.resolve(item.name, item.ctx, []string{"resource", "group", "clone"}, "resource"); ok && d.noAction(t) {
			j.With = append(j.With, jobstate.Tie{Name: t.means, Role: t.role, Score: item.points()})
		}
	}
	if j.EveryNode && j.Shards > 0 {
		d.errorf(b.rangeOf("shards"), syntax.WrongBlock, "Wrong block", "a job can run either on every node or in shards, but not both")
	}
}

func (b *block) scoredItems(name string) []scoredItem {
	if a := b.attr(name); a != nil {
		return b.d.scored(a.Expr, b.ctx)
	}
	return nil
}

func (i scoredItem) points() int {
	return min(max(static.Score(cmp.Or(i.score, static.Infinity)), -jobstate.Infinity), jobstate.Infinity)
}

// checkJobs refuses what only all jobs and resources together show.
func (d *decoder) checkJobs() {
	d.checkJobRenames()
	after, done := map[string][]string{}, map[string]bool{}
	for _, j := range d.out.Jobs {
		after[j.Name] = j.After
	}
	var visit func(path []string)
	visit = func(path []string) {
		name := path[len(path)-1]
		if first := slices.Index(path, name); first < len(path)-1 {
			d.errorf(d.ranges[name], syntax.WrongReference, "Job dependency cycle", "%.100s: remove one of these jobs from \"after\"", strings.Join(path[first:], " after "))
			return
		}
		for _, earlier := range after[name] {
			if !done[earlier] {
				visit(append(path, earlier))
			}
		}
		done[name] = true
	}
	for _, j := range d.out.Jobs {
		if !done[j.Name] {
			visit([]string{j.Name})
		}
		for _, t := range j.With {
			i := slices.IndexFunc(d.out.Policy.Resources, func(r policy.Resource) bool { return r.ID == t.Name })
			if t.Role == "Stopped" || t.Role != "" && t.Role != "Started" && (i < 0 || !static.True(d.out.Policy.Resources[i].Meta, "promotable")) {
				d.errorf(d.ranges[j.Name], syntax.WrongReference, "Wrong reference", "%s never has the role %s, so job %s would never start", t.Name, t.Role, j.Name)
			}
		}
	}
}

// checkJobRenames refuses renames that leave open which job owns the runs of the former name.
func (d *decoder) checkJobRenames() {
	successors := map[string]string{}
	for _, j := range d.out.Jobs {
		switch former := j.RenamedFrom; {
		case former == "":
		case d.names.entries[former].kind == "job":
			d.errorf(d.ranges[j.Name], syntax.WrongReference, "Wrong reference", "job %s is still defined; either remove that job, or remove renamed-from from job %s", former, j.Name)
		case successors[former] != "":
			d.errorf(d.ranges[j.Name], syntax.WrittenTwice, "Duplicate rename", "jobs %s and %s are both renamed from %.40s", successors[former], j.Name, former)
		default:
			successors[former] = j.Name
		}
	}
}

// assignJobLocations moves the locations that name a job into that job, because the policy engine places only resources.
func (d *decoder) assignJobLocations() {
	d.out.Policy.Constraints = slices.DeleteFunc(d.out.Policy.Constraints, func(c policy.Constraint) bool {
		l := c.Location
		if l == nil || d.names.entries[l.Resource].kind != "job" {
			return false
		}
		if l.Role != "" || l.Discovery != "" || slices.ContainsFunc(l.Rules, func(r policy.Rule) bool { return r.Role != "" }) {
			d.errorf(d.lineRange(l.Pos), syntax.WrongBlock, "Wrong location", "%s is a job, so role and resource-discovery do not apply", l.Resource)
		}
		j := &d.out.Jobs[slices.IndexFunc(d.out.Jobs, func(j Job) bool { return j.Name == l.Resource })]
		j.Locations = append(j.Locations, *l)
		return true
	})
}
