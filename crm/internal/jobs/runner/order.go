package runner

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Order is what the supervisor reads on its standard input.
type Order struct {
	Words       []string
	Environment []string
	Secrets     []string // stay out of the record
	Input       string
	User        string
	Directory   string
	Timeout     time.Duration
	Background  string // for processes that outlive the command: "fail", "wait", or otherwise they are just stopped
	Output      string // the path of its segments, without their numbers; the runner sets it
}

// ownVariable matches $NAME and ${NAME}.
var ownVariable = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\$(\w+|\{\w+\})`) })

// orderFor makes the command line and environment of an attempt.
//
// Invariant: submitted arguments are words of their own, in which nothing is replaced. A shell gets them as $1, $2, …
func (r *Runner) orderFor(d jobstate.Duty) (Order, error) {
	j := d.Job
	o := Order{Input: j.Input, User: j.User, Directory: j.Directory, Timeout: j.Timeout, Background: cmp.Or(j.Background, "fail")}
	for _, name := range mapkeys.Sorted(j.Environment) {
		value, secret, isRef := secretref.Parse(j.Environment[name])
		if isRef {
			var err error
			if value, err = r.Secret(secret); err != nil {
				return o, err
			}
			o.Secrets = append(o.Secrets, value)
		}
		o.Environment = append(o.Environment, name+"="+value)
	}
	own := variablesOf(d)
	for _, name := range jobstate.Variables {
		o.Environment = append(o.Environment, name+"="+own[name])
	}
	if j.Shell != "" {
		shell, err := program.Words(j.Shell)
		o.Words = slices.Concat(shell, []string{"-c", j.Command, j.Name}, d.Run.Arguments)
		return o, err
	}
	words, err := program.Words(j.Command)
	o.Words = append(Expand(words, own), d.Run.Arguments...)
	return o, err
}

// Expand replaces some variables in the words of a command that no shell reads.
func Expand(words []string, own map[string]string) (out []string) {
	for _, word := range words {
		out = append(out, ownVariable().ReplaceAllStringFunc(word, func(found string) string {
			if value, ok := own[strings.Trim(found, "${}")]; ok {
				return value
			}
			return found
		}))
	}
	return out
}

func variablesOf(d jobstate.Duty) map[string]string {
	nominal := time.UnixMilli(d.Run.Due).UTC().Format(time.RFC3339)
	return map[string]string{
		"HOLDFAST_JOB": d.Job.Name, "HOLDFAST_RUN": fmt.Sprint(d.Run.ID), "HOLDFAST_ATTEMPT": strconv.Itoa(d.Number), "HOLDFAST_NOMINAL": nominal,
		"HOLDFAST_TOKEN": fmt.Sprint(d.Token), "HOLDFAST_NODE": d.Node, "SHARD": strconv.Itoa(d.Part), "SHARDS": strconv.Itoa(len(d.Run.Parts)),
	}
}
