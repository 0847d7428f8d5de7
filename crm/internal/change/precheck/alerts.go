package precheck

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// The DC sends the alerts, and any member may become DC. So each is asked for their secrets and scripts.

// hasForAlert stands in a question in place of an agent.
var hasForAlert = agents.Spec{Class: "alert", Type: "needs"}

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
		for node, n := range r.state.Nodes {
			if needs := needsOf(a); n.Phase == state.PhaseMember && !maps.Equal(needs, known[a.Name]) {
				r.Questions[node] = append(r.Questions[node], Question{Resource: a.Name, Agent: hasForAlert, Params: needs})
			}
		}
	}
}

// lackForAlert answers such a question.
func (m Machine) lackForAlert(q Question) Answer {
	params, _, missing := m.reveal(q.Params)
	a := Answer{Missing: missing}
	if path := params["path"]; path != "" {
		if _, err := exec.LookPath(path); err != nil {
			a.Reason = path + " is missing or not executable"
		}
	}
	return a
}

// takeAlertLack notes an answer. A member of an older version tells the missing secrets, and else that it has no such agent.
func (r *Round) takeAlertLack(node string, q Question, a Answer) {
	var lacks []string
	for _, s := range a.Missing {
		lacks = append(lacks, s.String())
	}
	if a.Code == agents.OK && a.Reason != "" {
		lacks = append(lacks, a.Reason)
	}
	if len(lacks) > 0 {
		r.noteLack(node, lack{object: q.Resource, text: fmt.Sprintf("the alert %s is lost while the DC is there: %s", q.Resource, strings.Join(lacks, "; "))})
	}
}
