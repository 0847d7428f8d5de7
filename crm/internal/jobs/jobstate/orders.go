package jobstate

import "slices"

// Orders are what the scheduler has decided.
type Orders struct {
	Seen   uint64   `json:"seen"` // the index of the decision that placed them
	Steps  []Step   `json:"steps,omitempty"`
	Skewed []string `json:"skewed,omitempty"`
}

// Verb is what a step does.
type Verb string

// The verbs, with the fields that they use beside Job.
const (
	Arm     Verb = "arm"     // a new schedule counts from Nominal on; Offset
	Fire    Verb = "fire"    // Nominal, Offset, From, Missed; Why skips it
	Spread  Verb = "spread"  // a Run for every node gets its Nodes
	Start   Verb = "start"   // Run, Part, Attempt, Node, Boot
	Halt    Verb = "halt"    // Run, Part, Attempt, Why: it has to leave its node
	Abandon Verb = "abandon" // Run, Part, Attempt, Why: its node is lost, and the job does not wait for the fencing
	GiveUp  Verb = "give-up" // Run, Part, Attempt, Why: no node is left for it
	Miss    Verb = "miss"    // Run, Why: it has not begun in time
	Late    Verb = "late"    // Run, Why
)

// Step is one order. It has no effect if its premise has passed, so it may be repeated.
type Step struct {
	Do      Verb     `json:"do"`
	Job     string   `json:"job"`
	From    int64    `json:"from,omitempty"` // the firing before
	Nominal int64    `json:"nominal,omitempty"`
	Offset  int      `json:"offset,omitempty"`
	Missed  Firings  `json:"missed,omitzero"` // between those two
	Run     uint64   `json:"run,omitempty"`
	Part    int      `json:"part,omitempty"`
	Attempt int      `json:"attempt,omitempty"`
	Node    string   `json:"node,omitempty"`
	Boot    uint64   `json:"boot,omitempty"`
	Nodes   []string `json:"nodes,omitempty"`
	Why     string   `json:"why,omitempty"`
}

// Take carries a step out.
func (e *Edit) Take(s Step) {
	j := e.job(s.Job)
	if j == nil {
		return
	}
	if s.Do == Arm || s.Do == Fire {
		e.fire(j, s)
		return
	}
	switch r := e.open(j, s.Run); {
	case r == nil:
	case s.Do == Late:
		r.Late = s.Why
	case s.Do == Miss && r.Began() == 0:
		e.record(j, r, Missed, s.Why)
	case s.Do == Spread && len(r.Parts) == 0:
		for _, node := range s.Nodes {
			r.Parts = append(r.Parts, Part{Node: node})
		}
	case s.Part < 0 || s.Part >= len(r.Parts):
	case s.Do == Start:
		e.start(j, r, s)
	case r.Parts[s.Part].Latest().Number == s.Attempt:
		e.intervene(j, r, s)
	}
}

func (e *Edit) intervene(j *Job, r *Run, s Step) {
	switch p := &r.Parts[s.Part]; {
	case s.Do == GiveUp:
		p.giveUp(Failed, s.Why)
		e.conclude(j, r)
	case !p.Running():
	case s.Do == Halt && p.Latest().Halt == "":
		p.Attempts[len(p.Attempts)-1].Halt = s.Why
	case s.Do == Abandon && j.OnLost == "start":
		e.end(Duty{j, r, s.Part, p.Latest()}, End{Result: Lost, Why: s.Why, TookMS: max(e.now-p.Latest().Began, 0)})
	}
}

// fire accounts for all nominal times since the last firing.
func (e *Edit) fire(j *Job, s Step) {
	if j.Removed || j.Schedule == "" || s.From != j.Fired || s.Nominal <= j.Fired || (s.Do == Arm) != (j.Fired == 0) {
		return
	}
	if j.Fired, j.Offset = s.Nominal, s.Offset; s.Do == Arm {
		return
	}
	for _, times := range slices.DeleteFunc([]Firings{s.Missed, {s.Nominal, s.Nominal, 1}}, func(f Firings) bool { return f.Count == 0 }) {
		r := e.newRun(j, Scheduled)
		switch r.Firings, r.Due = times, 1000*times.Last; {
		case s.Why != "":
			e.record(j, r, Skipped, s.Why)
		case times.Last < s.Nominal:
			e.record(j, r, Missed, "the cluster had no leader then, or its clocks have jumped")
		default:
			e.trigger(j, r)
		}
	}
}

// Rearm lets a schedule count from now on, if a wrong clock has fired it for the future.
func (e *Edit) Rearm(job string) {
	if j := e.book.Jobs[job]; j != nil && j.Ahead(e.now) {
		j = e.job(job)
		j.Fired, j.Offset = 0, 0
	}
}

// Ahead says whether the last firing lies over a minute in the future.
func (j *Job) Ahead(now int64) bool { return j.Fired > now/1000+60 }
