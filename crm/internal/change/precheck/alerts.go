package precheck

import (
	"context"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// The DC sends the alerts, and any member may become DC. So each is asked for their secrets and scripts.

// needsOf are the references to secrets and the script of an alert that is enabled.
func needsOf(a config.Alert) map[string]string {
	needs := map[string]string{}
	for _, c := range alert.Calls(a) {
		for _, value := range append(slices.Collect(maps.Values(c.Params)), a.URL, a.Secret) {
			if _, name, isRef := secretref.Parse(value); isRef {
				needs["secret "+name] = value
			}
		}
		if a.Path != "" {
			needs["path"] = secretref.Text(a.Path)
		}
	}
	return needs
}

// AskForAlerts asks the members about the alerts that are new or need something else than before.
func (r *Round) AskForAlerts(before func() []config.Alert, after []config.Alert) {
	after = slices.DeleteFunc(slices.Clone(after), func(a config.Alert) bool { return len(needsOf(a)) == 0 })
	if len(after) == 0 {
		return
	}
	known := map[string]map[string]string{}
	for _, a := range before() {
		known[a.Name] = needsOf(a)
	}
	for _, a := range after {
		q := AskAlert.About(a.Name)
		if q.Params = needsOf(a); maps.Equal(q.Params, known[a.Name]) {
			continue
		}
		for _, node := range r.Members() {
			r.Ask(node, q, func(answer Answer) {
				answer.Reason = alertLacks(a.Name, answer)
				r.Remarks.Note(node, answer, finding.Finding{Object: a.Name})
			})
		}
	}
}

// alertLacks is the warning for an answer about an alert, or "".
func alertLacks(name string, a Answer) string {
	lacks := lists.Map(a.Missing, Secret.String)
	if a.Reason != "" {
		lacks = append(lacks, a.Reason)
	}
	if len(lacks) == 0 {
		return ""
	}
	return "the alert " + name + " cannot be sent while that node is the DC: " + strings.Join(lacks, "; ")
}

// alertNeeds answers with the secrets and the script that are missing.
func (m Machine) alertNeeds(_ context.Context, q Question) Answer {
	params, _, missing := m.Reveal(q.Params)
	a := Answer{Missing: missing}
	if path := params["path"]; path != "" {
		if _, err := exec.LookPath(path); err != nil {
			a.Reason = path + " is missing or not executable"
		}
	}
	return a
}
