package inquiry

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// How long a node has for a question.
const (
	FileLimit  = 32 * time.Second // to check files; without an answer the change is refused
	LongLimit  = 12 * time.Second // to try checks, scripts or a whole configuration
	ShortLimit = 5 * time.Second  // to say what it has or counts; the command may be urgent
)

// ErrNotAsked stands for the answer to an open question.
var ErrNotAsked = errors.New("the node was not queried")

// Question is for one node: either some prechecks, or what it counts as the director of a virtual server.
type Question struct {
	Node    string
	Checks  []precheck.Question
	Directs string // the virtual server
	Limit   time.Duration
}

// Answer is what came back.
type Answer struct {
	Checks   []precheck.Answer // in the order of the questions
	Directed *balance.Status
	Err      error
}

// Answers are what the nodes have said during one request. The zero value knows nothing; nil asks nobody.
type Answers struct {
	known  map[string]Answer
	open   map[string]Question
	misses int
}

func (q Question) key() string {
	text, _ := json.Marshal(q) // it has only strings and numbers
	return string(text)
}

// Ask returns the answer to a question, or notes it as open.
func (a *Answers) Ask(q Question) Answer {
	if a == nil {
		return Answer{Err: ErrNotAsked}
	}
	key := q.key()
	if answer, ok := a.known[key]; ok {
		return answer
	}
	if a.open == nil {
		a.open = map[string]Question{}
	}
	a.open[key] = q
	a.misses++
	return Answer{Err: ErrNotAsked}
}

// Settled calls f, and reports whether all its questions had answers.
func (a *Answers) Settled(f func()) bool {
	if a == nil {
		f()
		return true
	}
	before := a.misses
	f()
	return a.misses == before
}

// Open returns the open questions, and forgets them.
func (a *Answers) Open() (open []Question) {
	for _, key := range mapkeys.Sorted(a.open) {
		open = append(open, a.open[key])
	}
	a.open = nil
	return open
}

// Take notes the answer to a question.
func (a *Answers) Take(q Question, answer Answer) {
	if a.known == nil {
		a.known = map[string]Answer{}
	}
	a.known[q.key()] = answer
}

// Put fills a round of prechecks with its answers. It says of the nodes that were asked in vain why.
func (a *Answers) Put(round *precheck.Round, limit time.Duration) (silent map[string]string) {
	silent = map[string]string{}
	for _, node := range mapkeys.Sorted(round.Questions) {
		switch answer := a.askApart(node, round.Questions[node], limit); answer.Err {
		case nil:
			round.Take(node, answer.Checks)
		case ErrNotAsked:
		default:
			silent[node] = apitypes.WhySilent(answer.Err)
		}
	}
	return silent
}

// askApart sends the checks of files in a request of their own. An unanswered one refuses the change,
// so it must not wait for a slow agent.
func (a *Answers) askApart(node string, all []precheck.Question, limit time.Duration) Answer {
	isFile := func(q precheck.Question) bool { return q.Kind() == precheck.AskFile }
	files, others := lists.Filter(all, isFile), slices.DeleteFunc(slices.Clone(all), isFile)
	if len(files) == 0 {
		return a.Ask(Question{Node: node, Checks: all, Limit: limit})
	}
	first := a.Ask(Question{Node: node, Checks: files, Limit: FileLimit})
	if len(others) == 0 {
		return first
	}
	rest := a.Ask(Question{Node: node, Checks: others, Limit: limit})
	merged, unread := Answer{Err: first.Err}, map[bool][]precheck.Answer{true: first.Checks, false: rest.Checks}
	for _, q := range all {
		next := precheck.Answer{Status: agents.Cancelled}
		if list := unread[isFile(q)]; len(list) > 0 {
			next, unread[isFile(q)] = list[0], list[1:]
		}
		merged.Checks = append(merged.Checks, next)
	}
	return merged
}

// Counted is a virtual server as its director counts it, or nil if there is none or it gives no answer.
func (a *Answers) Counted(v lb.View, resource string) *balance.Status {
	director := v.Director(resource)
	if director == "" {
		return nil
	}
	if answer := a.Ask(Question{Node: director, Directs: resource, Limit: ShortLimit}); answer.Err == nil {
		return answer.Directed
	}
	return nil
}

// Discreet joins what agents have said, without sensitive values: who may only look can ask.
func Discreet(st *state.State, texts ...string) string {
	if len(texts) == 0 {
		return ""
	}
	return fenceagent.Hide(config.SensitiveIn(apitypes.SetOf(st.Config.Documents)).All(), strings.Join(texts, "; "))
}
