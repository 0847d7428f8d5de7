package crontab

import (
	"path"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// The implementations of cron.
const (
	Debian = "debian"
	Cronie = "cronie"
)

var (
	debianName = model.Pattern(`^[A-Za-z0-9_-]+$`)
	backupName = model.Pattern(`^[.#]|(~|\.rpm(save|orig|new))$`)
	extraField = model.Pattern(`^(?i:[*?\d]|sun|mon|tue|wed|thu|fri|sat)(?i:[*\d,/#l-]|sun|mon|tue|wed|thu|fri|sat)*$`)
	step       = model.Pattern(`/\d+`)
)

func (r *Reader) absolute(file string) string {
	if path.IsAbs(file) || file == "standard input" {
		return file
	}
	return path.Join(r.Dir, file)
}

// Skips reports whether cron ignores a file because of its name, and adds a remark if so.
func (r *Reader) Skips(file string) bool {
	dir, name := path.Split(r.absolute(file))
	if path.Base(dir) != "cron.d" || !backupName().MatchString(name) && (r.Dialect != Debian || debianName().MatchString(name)) {
		return false
	}
	r.at = policy.Pos{File: file, Line: 1}
	r.remark("this file is skipped, because cron (%s) ignores such names in cron.d; rename the file to import it", r.Dialect)
	return true
}

// splitEntry moves a sixth and a seventh field from the command to the schedule.
func splitEntry(fields, rest string) (times, command string) {
	all := strings.Fields(fields)
	for len(all) == 5 || len(all) == 6 {
		word, after := firstWord(rest)
		if !extraField().MatchString(word) && (len(all) == 6 || !schedule.IsQuartz(fields+" "+word)) {
			break
		}
		all, rest = append(all, word), after
	}
	return strings.Join(all, " "), rest
}

// limitSteps shortens steps that exceed their field, such as */90 for minutes. Cron matches only the first value then.
func (r *Reader) limitSteps(times string) string {
	fields, limits := strings.Fields(times), []int{60, 24, 32, 13, 8}
	if len(fields) != len(limits) {
		return times
	}
	for i, limit := range limits {
		fields[i] = step().ReplaceAllStringFunc(fields[i], func(found string) string {
			if n, _ := strconv.Atoi(found[1:]); n <= limit {
				return found
			}
			r.remark("the step %.10s exceeds the field's range, so only the first value matches, as in cron; for an interval, use a schedule such as \"@every 90m\"", found)
			return "/" + strconv.Itoa(limit)
		})
	}
	return strings.Join(fields, " ")
}

// withoutOptions removes cronie's -n from the beginning of a command.
func (r *Reader) withoutOptions(command string) string {
	word, rest := firstWord(command)
	if word != "-n" {
		return command
	}
	r.remark(`cronie's option -n is dropped; to get mail about failed runs, add an alert "mail" with select = ["jobs"]`)
	return rest
}

// awaitBackground lets the background processes of a command finish, as they do under cron.
func (r *Reader) awaitBackground(spec *jobstate.Spec) {
	if !strings.Contains(spec.Command, "&") {
		return
	}
	script, err := syntax.NewParser().Parse(strings.NewReader(spec.Command), "")
	if err != nil {
		r.remark("the command may not be valid for the shell: %.100v", err)
		return
	}
	background, redirect := false, false
	syntax.Walk(script, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Stmt:
			background = background || n.Background
		case *syntax.Redirect:
			redirect = redirect || n.Op == syntax.RdrAll || n.Op == syntax.AppAll
		}
		return true
	})
	switch shell := path.Base(spec.Shell); {
	case background:
		r.remark("& starts a background process; the run waits for that process, but does not see its exit code: remove the &, or quote it")
	case redirect && (shell == "sh" || shell == "dash"):
		r.remark("dash reads &> as a background command; the run waits for that command, but does not see its exit code: write >FILE 2>&1")
	default:
		return
	}
	spec.Background = "wait"
}
