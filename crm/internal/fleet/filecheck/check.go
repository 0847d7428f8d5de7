// Package filecheck has the nodes stage and check new or changed files before a commit.
package filecheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// fileTrial is a file as one node would get it.
type fileTrial struct {
	Spec  file.Spec   `json:"spec"`
	Facts file.Facts  `json:"facts"`
	More  []file.Spec `json:"more,omitempty"` // staged and checked together with Spec
}

// fileTrials are those of each node under a configuration, by path.
func fileTrials(r *precheck.Round, c *policy.Config, files []file.Spec, addresses map[string][]string) map[string]map[string]fileTrial {
	with := *r.State
	with.Config.Policy, with.Removed = c, nil
	if c == r.After {
		with.Jobs = r.Jobs
	}
	out, gets, facts := map[string]map[string]fileTrial{}, with.GetsFile(r.Now), with.FileFacts(addresses)
	for _, f := range files {
		out[f.Path] = map[string]fileTrial{}
		for node := range with.Nodes {
			if t := (fileTrial{Spec: f}); gets(f, node) {
				if f.Template {
					t.Facts = facts[node]
				}
				out[f.Path][node] = t
			}
		}
	}
	return out
}

// AskForFiles has each member stage and check the files that a change brings it. A template is also filled in for the nodes that are away.
//
// Invariant: a new version of a file is committed only if it has passed on every member that gets it. No answer is no pass.
func AskForFiles(r *precheck.Round, before []file.Spec, after []config.File, addresses map[string][]string, secrets map[string][]byte, format uint64) {
	for _, f := range before {
		if !slices.ContainsFunc(after, func(o config.File) bool { return o.Path == f.Path }) {
			stays := finding.New(precheck.FileStays, finding.Warn, "%s stays on the nodes unchanged; any file that it replaced is saved as /var/lib/holdfast/replaced%[1]s", f.Path)
			r.Judge(func() finding.List { return finding.List{stays} })
		}
	}
	if len(after) == 0 {
		return
	}
	old, next := fileTrials(r, r.State.Config.Policy, before, addresses), fileTrials(r, r.After, config.FileSpecs(after), addresses)
	specs, answers := config.FileSpecs(after), map[string]map[string]precheck.Answer{} // by path and node
	for _, f := range after {
		answers[f.Path] = map[string]precheck.Answer{}
	}
	for _, node := range mapkeys.Sorted(r.State.Nodes) {
		own := lists.Filter(specs, func(f file.Spec) bool { _, gets := next[f.Path][node]; return gets })
		changed := file.WithSets(own, func(f file.Spec) bool {
			return !reflect.DeepEqual(next[f.Path][node], old[f.Path][node]) || slices.ContainsFunc(f.Secrets, func(name string) bool { return secrets[name] != nil })
		})
		size := file.MaxFiles
		if format < state.RolloutFormat { // older nodes check one file for each question
			size = 1
		}
		for trials := range slices.Chunk(lists.Map(changed, func(f file.Spec) fileTrial { return next[f.Path][node] }), size) {
			askTogether(r, node, trials, func(path string, a precheck.Answer) { answers[path][node] = a })
		}
	}
	for _, f := range after {
		if len(answers[f.Path]) == 0 {
			continue
		}
		r.Judge(func() finding.List { return judgeFile(f, answers[f.Path]) })
		for _, resource := range f.On {
			for part := range state.Descendants(state.FindResource(r.After, resource)) {
				r.Awaited[part] = true
			}
		}
	}
}

// askTogether asks a member about several files in one question. For an offline node it only renders them.
func askTogether(r *precheck.Round, node string, trials []fileTrial, take func(path string, a precheck.Answer)) {
	all, member := trials[0], r.State.Nodes[node].Phase == state.PhaseMember
	all.More = lists.Map(trials[1:], func(t fileTrial) file.Spec { return t.Spec })
	for _, t := range trials {
		if t.Spec.Template {
			all.Facts = t.Facts
		}
		if member {
			take(t.Spec.Path, precheck.Answer{Finding: fault.FileNotPlaced, Reason: "the node did not check the file in time"})
		} else if _, err := config.RenderFile(t.Spec, t.Facts, nil); err != nil {
			take(t.Spec.Path, precheck.Answer{Finding: fault.FileNotPlaced, Reason: err.Error()})
		}
	}
	if member {
		r.Ask(node, all.question(), func(a precheck.Answer) {
			take(all.Spec.Path, a)
			for _, f := range all.More {
				take(f.Path, a.Files[f.Path])
			}
		})
	}
}

func (t fileTrial) specs() []file.Spec { return append([]file.Spec{t.Spec}, t.More...) }

func (t fileTrial) question() precheck.Question {
	text, _ := json.Marshal(t) // it has only strings and numbers
	q := precheck.AskFile.About(t.Spec.Path, "trial", string(text))
	for _, f := range t.specs() {
		for _, name := range f.Secrets {
			q.Params["secret "+name] = secretref.Ref(name)
		}
	}
	return q
}

func judgeFile(f config.File, answers map[string]precheck.Answer) finding.List {
	found := precheck.Remarks{}
	for node, a := range answers {
		found.Note(node, a, finding.Finding{Object: f.Path, At: f.Pos, Text: f.Path + ": "})
	}
	out := found.Findings()
	for i := range out {
		if out[i].Code == fault.FileNotPlaced {
			out[i].Level = finding.Refuse
		}
	}
	return out
}

// TryFile answers with why the node cannot take a file.
func TryFile(ctx context.Context, m precheck.Machine, q precheck.Question) precheck.Answer {
	var t fileTrial
	params, _, missing := m.Reveal(q.Params)
	if err := json.Unmarshal([]byte(params["trial"]), &t); err != nil {
		return precheck.Answer{Reason: err.Error()}
	}
	here := delivery.Node{Name: m.Node, StateDir: filepath.Dir(m.Secrets), Secret: func(name string) (string, error) {
		if i := slices.IndexFunc(missing, func(s precheck.Secret) bool { return s.Name == name }); i >= 0 {
			return "", errors.New(missing[i].String())
		}
		return params["secret "+name], nil
	}}
	results := here.Try(ctx, t.specs(), t.Facts)
	a := t.answer(ctx, here, results[t.Spec.Path])
	a.Files = map[string]precheck.Answer{}
	for _, t.Spec = range t.More {
		a.Files[t.Spec.Path] = t.answer(ctx, here, results[t.Spec.Path])
	}
	return a
}

func (t fileTrial) answer(ctx context.Context, here delivery.Node, result delivery.Trial) precheck.Answer {
	switch {
	case result.Err != nil:
		return precheck.Answer{Finding: fault.FileNotPlaced, Reason: result.Err.Error()}
	case len(result.Replaced)+len(result.Deleted) > 0:
		var effects []string
		if len(result.Deleted) > 0 {
			effects = append(effects, "deletes "+plain.Few(result.Deleted, 5))
		}
		if len(result.Replaced) > 0 {
			effects = append(effects, "replaces "+plain.Few(result.Replaced, 5))
		}
		return precheck.Answer{Finding: precheck.FileReplaced, Reason: fmt.Sprintf("the change %s, which the cluster did not write; copies are kept under %s", strings.Join(effects, " and "), here.ReplacedPath(""))}
	case result.Foreign:
		reason := fmt.Sprintf("an existing file that the cluster did not write will be replaced; a copy is kept under %s", here.ReplacedPath(""))
		if removed := here.Removed(ctx, t.Spec, t.Facts); removed != "" {
			reason += "; it removes " + removed
		}
		return precheck.Answer{Finding: precheck.FileReplaced, Reason: reason}
	}
	return precheck.Answer{}
}
