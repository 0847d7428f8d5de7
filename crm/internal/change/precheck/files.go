package precheck

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// fileTrial is a file as one node would get it.
type fileTrial struct {
	Spec  file.Spec  `json:"spec"`
	Facts file.Facts `json:"facts"`
}

// fileTrials are those of each node under a configuration, by path.
func (r *Round) fileTrials(c *policy.Config, files []file.Spec, addresses map[string][]string) map[string]map[string]fileTrial {
	with := *r.state
	with.Config.Policy, with.Removed = c, nil
	out, gets, facts := map[string]map[string]fileTrial{}, with.GetsFile(r.now), with.FileFacts(addresses)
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
func (r *Round) AskForFiles(before []file.Spec, after []config.File, addresses map[string][]string) {
	for _, f := range before {
		if !slices.ContainsFunc(after, func(o config.File) bool { return o.Path == f.Path }) {
			stays := finding.New(FileStays, finding.Warn, "%s stays on the nodes unchanged; any file that it replaced is saved as /var/lib/holdfast/replaced%[1]s", f.Path)
			r.judges = append(r.judges, func() finding.List { return finding.List{stays} })
		}
	}
	if len(after) == 0 {
		return
	}
	old, next := r.fileTrials(r.state.Config.Policy, before, addresses), r.fileTrials(r.after, config.FileSpecs(after), addresses)
	for _, f := range after {
		answers := map[string]Answer{}
		for _, node := range mapkeys.Sorted(next[f.Path]) {
			t := next[f.Path][node]
			if reflect.DeepEqual(t, old[f.Path][node]) {
				continue
			}
			if r.state.Nodes[node].Phase == state.PhaseMember {
				answers[node] = Answer{Finding: fault.FileNotPlaced, Reason: "the node did not check the file in time"}
				r.ask(node, t.question(), func(a Answer) { answers[node] = a })
			} else if _, err := config.RenderFile(t.Spec, t.Facts, nil); err != nil {
				answers[node] = Answer{Finding: fault.FileNotPlaced, Reason: err.Error()}
			}
		}
		if len(answers) == 0 {
			continue
		}
		r.judges = append(r.judges, func() finding.List { return judgeFile(f, answers) })
		for _, resource := range f.On {
			for part := range state.Descendants(state.FindResource(r.after, resource)) {
				r.awaited[part] = true
			}
		}
	}
}

// beforeFiles weighs what nodes have said of a resource whose files are not in place yet. A lack is only a warning then,
// and a remark is left out: if it still holds afterwards, the status has it.
func (r *Round) beforeFiles(found finding.List) (out finding.List) {
	for _, f := range found {
		switch {
		case !r.awaited[f.Resource]:
		case f.Code == AgentRemark:
			continue
		case f.Level == finding.NeedsForce && slices.Contains([]finding.Code{ValidationFailed, AgentNotOnNode, CheckProgramMissing}, f.Code):
			f.Level, f.Text = finding.Warn, f.Text+"; the new managed files may fix this"
		}
		out = append(out, f)
	}
	return out
}

func (t fileTrial) question() Question {
	text, _ := json.Marshal(t) // it has only strings and numbers
	q := AskFile.about(t.Spec.Path, "trial", string(text))
	for _, name := range t.Spec.Secrets {
		q.Params["secret "+name] = secretref.Ref(name)
	}
	return q
}

func judgeFile(f config.File, answers map[string]Answer) finding.List {
	found := remarks{}
	for node, a := range answers {
		found.note(node, a, finding.Finding{Object: f.Path, At: f.Pos, Text: f.Path + ": "})
	}
	out := found.findings()
	for i := range out {
		if out[i].Code == fault.FileNotPlaced {
			out[i].Level = finding.Refuse
		}
	}
	return out
}

// tryFile answers with why the node cannot take a file.
func (m Machine) tryFile(ctx context.Context, q Question) Answer {
	var t fileTrial
	params, _, missing := m.reveal(q.Params)
	if len(missing) > 0 {
		return Answer{Reason: missing[0].String()}
	}
	if err := json.Unmarshal([]byte(params["trial"]), &t); err != nil {
		return Answer{Reason: err.Error()}
	}
	here := delivery.Node{Name: m.Node, StateDir: filepath.Dir(m.Secrets), Secret: func(name string) (string, error) { return params["secret "+name], nil }}
	switch foreign, err := here.Try(ctx, t.Spec, t.Facts); {
	case err != nil:
		return Answer{Reason: err.Error()}
	case foreign:
		reason := fmt.Sprintf("it replaces a file that the cluster has not written; a copy is kept under %s", here.ReplacedPath(""))
		if removed := here.Removed(ctx, t.Spec, t.Facts); removed != "" {
			reason += "; it removes " + removed
		}
		return Answer{Finding: FileReplaced, Reason: reason}
	}
	return Answer{}
}

// Suppose puts a stand-in for secrets that the commit is going to make up, so that nodes judge all else.
func (r *Round) Suppose(secrets []string) {
	for _, questions := range r.Questions {
		for i, q := range questions {
			for name, value := range q.Params {
				if _, secret, isRef := secretref.Parse(value); isRef && slices.Contains(secrets, secret) {
					questions[i].Params = maps.Clone(questions[i].Params) // the configuration shares them
					questions[i].Params[name] = "NOTYETMADEUP"
				}
			}
		}
	}
}
