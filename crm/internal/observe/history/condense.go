package history

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/policy"
)

// Text is an event with its reason, for people. After a failure it has to be clear where the error
// ends, and where the reason begins for which it was tried.
func (e Event) Text() string {
	switch {
	case e.Why == "":
		return e.What
	case e.Failed && (e.Kind == Resource || e.Kind == Fencing):
		return e.What + " (tried because: " + e.Why + ")"
	case e.Turn == Fenced: // the reason is not the proof
		return e.What + " (ordered because: " + e.Why + ")"
	}
	return e.withoutNoComment() + ": " + e.Why
}

// Teller returns the node or user that reported an event, or "" for the loss of a node.
func (e Event) Teller() string {
	if e.Kind == Node && e.Failed {
		return ""
	}
	return e.By
}

var process = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`process \d+`) })

// Alike says whether two events tell the same, for the same reason, but for the process that it happened to.
func (e Event) Alike(other Event) bool {
	return e.By == other.By && e.Node == other.Node && e.Version == nil && other.Version == nil &&
		process().ReplaceAllString(e.Text(), "") == process().ReplaceAllString(other.Text(), "")
}

// repeat is a failure with its later repetitions.
type repeat struct {
	at        int // in the condensed list
	first     Event
	nodes, by []string
	times     int
	last      time.Time
}

// Condense merges repeated failures of a start or a fencing into one event, until it succeeds.
// It leaves out the stop that follows a failed start.
func Condense(events []Event) []Event {
	var out []Event
	failures := map[string]map[string]*repeat{} // by what they are about, and what they say
	last := map[string]*Event{}                 // by resource and node
	for i := range events {
		e := new(events[i].Typed())
		about := string(e.Kind) + " " + e.Resource
		if e.Kind == Fencing {
			about += e.Node
		}
		if e.Kind == Resource {
			where := e.Resource + " " + e.Node
			before := last[where]
			last[where] = e
			if e.Task == policy.TaskStop && !e.Failed && before != nil && before.Failed && before.Task == policy.TaskStart {
				continue
			}
		}
		out = append(out, *e)
		switch {
		case e.Kind == Change && e.Resource == "" && e.Node == "":
			clear(failures) // of the configuration, perhaps
		case e.Task == policy.TaskPromote && !e.Failed:
			clear(failures) // what follows the role is tried on another node, and its failure there is news
		case !e.Failed:
			delete(failures, about)
		case e.Kind == Fencing || e.Kind == Resource && e.Task == policy.TaskStart:
			if failures[about] == nil {
				failures[about] = map[string]*repeat{}
			}
			says := process().ReplaceAllString(cmp.Or(e.Result, e.What), "")
			r := failures[about][says]
			if r == nil {
				r = &repeat{at: len(out) - 1, first: *e}
				failures[about][says] = r
			} else {
				out = out[:len(out)-1]
			}
			r.add(e)
			out[r.at] = r.told()
		}
	}
	return out
}

func (r *repeat) add(e *Event) {
	r.times, r.last = r.times+1, e.At
	if !slices.Contains(r.nodes, e.Node) {
		r.nodes = append(r.nodes, e.Node)
	}
	if !slices.Contains(r.by, e.By) {
		r.by = append(r.by, e.By)
	}
}

// told is the first event of a repeat, which stands for all.
func (r *repeat) told() Event {
	e := r.first
	if r.times == 1 {
		return e
	}
	e.By = strings.Join(r.by, ", ")
	if e.Result != "" {
		e.What = e.failedOn(strings.Join(r.nodes, ", "))
	}
	if r.times > len(r.nodes) {
		e.What = fmt.Sprintf("%d times until %s: %s", r.times, r.last.UTC().Format("15:04:05"), e.What)
	}
	return e
}
