// Package jobcheck asks the nodes whether they could run new or changed jobs.
package jobcheck

import (
	"cmp"
	"context"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// jobNeeds are the user, program and secrets of a job. A program that its own PATH, its directory or a
// resource's disk may bring is left out.
func jobNeeds(j *jobstate.Spec) map[string]string {
	needs := map[string]string{"user": secretref.Text(j.User)}
	for _, value := range j.Environment {
		if _, name, isRef := secretref.Parse(value); isRef {
			needs["secret "+name] = value
		}
	}
	words, _ := program.Words(cmp.Or(j.Shell, j.Command)) // the language has checked it
	switch name := cmp.Or(words...); {
	case strings.HasPrefix(name, "/usr/"), strings.HasPrefix(name, "/") && len(j.With) == 0, !strings.Contains(name, "/") && j.Environment["PATH"] == "":
		needs["path"] = secretref.Text(name)
	}
	return needs
}

// AskForJobs asks the members about the jobs that are new or need something else than before.
func AskForJobs(r *precheck.Round, before jobstate.Book, after []config.Job, files []config.File) {
	r.Jobs.Edit(0, 0).Configure(lists.Map(after, func(j config.Job) jobstate.Spec { return j.Spec }))
	for _, j := range after {
		q := precheck.AskJob.About(j.Name)
		if q.Params = jobNeeds(&j.Spec); before.Jobs[j.Name] != nil && maps.Equal(q.Params, jobNeeds(before.Jobs[j.Name].Spec)) {
			continue
		}
		if paths := (&jobstate.Spec{Command: q.Params["path"]}).Paths(); slices.ContainsFunc(files, func(f config.File) bool { return paths[f.Path] }) {
			delete(q.Params, "path") // the cluster delivers the program
		}
		for _, node := range r.Members() {
			if slices.Contains(j.Nodes, jobstate.Tie{Name: node, Score: -jobstate.Infinity}) {
				continue
			}
			r.Ask(node, q, func(a precheck.Answer) {
				if lacks := slices.DeleteFunc(append(lists.Map(a.Missing, precheck.Secret.String), a.Reason), func(s string) bool { return s == "" }); len(lacks) > 0 {
					a.Reason = "job " + j.Name + " cannot start there: " + strings.Join(lacks, "; ")
					r.Remarks.Note(node, a, finding.Finding{Object: j.Name, At: j.Pos})
				}
			})
		}
	}
}

// JobLacks answers with what a job would miss.
func JobLacks(_ context.Context, m precheck.Machine, q precheck.Question) precheck.Answer {
	params, _, missing := m.Reveal(q.Params)
	a := precheck.Answer{Missing: missing}
	if _, _, err := program.Account(params["user"]); err != nil {
		a.Reason = err.Error()
	} else if _, err := exec.LookPath(params["path"]); err != nil && params["path"] != "" {
		a.Reason = params["path"] + " is missing or not executable"
	}
	return a
}
