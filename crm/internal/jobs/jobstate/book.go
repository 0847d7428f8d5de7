package jobstate

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Book is all jobs. Times are Unix milliseconds, but nominal ones are Unix seconds.
type Book struct {
	Jobs   map[string]*Job `json:"jobs,omitempty"`
	Token  uint64          `json:"token,omitempty"`  // of the latest attempt
	Clock  int64           `json:"clock,omitempty"`  // of the scheduler's latest orders
	Skewed []string        `json:"skewed,omitempty"` // nodes whose clocks the scheduler does not believe
}

// Job is one job with its runs.
type Job struct {
	*Spec   `json:"spec"`
	Removed bool `json:"removed,omitempty"` // from the configuration; see [Job.Gone]

	Fired     int64    `json:"fired,omitempty"`     // each nominal time up to this one has a run; 0: the schedule is new
	Offset    int      `json:"offset,omitempty"`    // of the zone then, in seconds
	Succeeded []string `json:"succeeded,omitempty"` // the jobs in After whose latest run has succeeded and not yet caused a run
	LastOK    int64    `json:"last-ok,omitempty"`   // the end of the latest run that has succeeded
	Runs      uint64   `json:"runs,omitempty"`      // the number of the latest one
	Started   uint64   `json:"started,omitempty"`   // the number of the run that started last; 0 before log format 10

	Waiting []*Run `json:"waiting,omitempty"` // not begun, in their order; only the first may be other than submitted
	Active  []*Run `json:"active,omitempty"`
	Records []*Run `json:"records,omitempty"` // in the order of their ends
	Bytes   int    `json:"bytes,omitempty"`   // of the records
}

// Cause is why there is a run.
type Cause string

// The causes.
const (
	Scheduled Cause = "schedule"
	Follows   Cause = "after"
	ByHand    Cause = "hand"
	Submitted Cause = "submit"
)

// Result is how a run, a part or an attempt has ended. It is "" before that.
type Result string

// The results. The last three are only those of attempts.
const (
	OK          Result = "ok"
	Failed      Result = "failed"
	Skipped     Result = "skipped" // as the configuration or an operator wants
	Missed      Result = "missed"  // nothing could run it in time
	Stopped     Result = "stopped"
	Lost        Result = "lost"        // with its node
	Interrupted Result = "interrupted" // it had to leave its node
	Unstartable Result = "unstartable" // its node lacks the program, the user or a secret
)

// Run is one firing or request. A record of firings that never began stands for several in a row.
type Run struct {
	ID      uint64 `json:"id"`
	Through uint64 `json:"through,omitempty"` // the last number that it stands for, if several
	Cause   Cause  `json:"cause"`
	Firings `json:"firings,omitzero"`

	By        string   `json:"by,omitempty"`
	Key       string   `json:"key,omitempty"`
	Arguments []string `json:"arguments,omitempty"`
	Due       int64    `json:"due"`

	Parts []Part `json:"parts,omitempty"` // for every node, none until those are chosen
	Stop  string `json:"stop,omitempty"`  // why it is being stopped for good
	Late  string `json:"late,omitempty"`  // why it has waited for long

	Result Result `json:"result,omitempty"`
	Why    string `json:"why,omitempty"`
	Ended  int64  `json:"ended,omitempty"`
	Index  uint64 `json:"index,omitempty"` // of the entry that last changed its record
}

// MaxCount is where the counting of missed firings ends.
const MaxCount = 1000

// Firings are nominal times in a row.
type Firings struct {
	First int64 `json:"first,omitempty"`
	Last  int64 `json:"last,omitempty"`
	Count int   `json:"count,omitempty"` // from MaxCount on it is only a lower bound
}

// Part is a run's work on one node at a time.
type Part struct {
	Node     string    `json:"node,omitempty"` // it runs only there
	Attempts []Attempt `json:"attempts,omitempty"`
	Due      int64     `json:"due,omitempty"` // of the next attempt
	Failures int       `json:"failures,omitempty"`
	Losses   int       `json:"losses,omitempty"`
	Unfit    []string  `json:"unfit,omitempty"` // nodes where it was unstartable
	Result   Result    `json:"result,omitempty"`
	Why      string    `json:"why,omitempty"`
}

// Attempt is one start of the command.
type Attempt struct {
	Number int    `json:"number"`
	Token  uint64 `json:"token"` // greater than that of each earlier attempt of any job
	Node   string `json:"node"`
	Boot   uint64 `json:"boot"`
	Began  int64  `json:"began"`
	Halt   string `json:"halt,omitempty"` // why its node has to end it
	End    `json:"end,omitzero"`
}

// End is what came of an attempt.
type End struct {
	Result Result `json:"result,omitempty"`
	Code   int    `json:"code,omitempty"` // as a shell gives it
	Why    string `json:"why,omitempty"`
	TookMS int64  `json:"took-ms,omitempty"`
	Output int64  `json:"output,omitempty"` // bytes
	Tail   string `json:"tail,omitempty"`
}

// Latest is the last attempt, or the zero one.
func (p *Part) Latest() Attempt {
	if len(p.Attempts) == 0 {
		return Attempt{}
	}
	return p.Attempts[len(p.Attempts)-1]
}

// Running says whether an attempt may be running.
func (p *Part) Running() bool { return len(p.Attempts) > 0 && p.Latest().Result == "" }

// Waits says whether the part needs an attempt.
func (p *Part) Waits() bool { return p.Result == "" && !p.Running() }

// Running says whether a part is.
func (r *Run) Running() bool {
	return slices.ContainsFunc(r.Parts, func(p Part) bool { return p.Running() })
}

// Began is the time of the first attempt that is on record, or 0.
func (r *Run) Began() (at int64) {
	for _, p := range r.Parts {
		if len(p.Attempts) > 0 && (at == 0 || p.Attempts[0].Began < at) {
			at = p.Attempts[0].Began
		}
	}
	return at
}

// Deciding is the part whose result is the run's: the first that has failed, or else the first that has run.
func (r *Run) Deciding() Part {
	for _, wanted := range []func(Part) bool{func(p Part) bool { return p.Result == Failed }, func(p Part) bool { return len(p.Attempts) > 0 }} {
		if i := slices.IndexFunc(r.Parts, wanted); i >= 0 {
			return r.Parts[i]
		}
	}
	return Part{}
}

// Gone says whether a removed job has finished. Its records stay until the next configuration.
func (j *Job) Gone() bool { return j.Removed && len(j.Waiting)+len(j.Active) == 0 }

// LastFired is Fired, in a zone with the offset of that time.
func (j *Job) LastFired() time.Time { return time.Unix(j.Fired, 0).In(time.FixedZone("", j.Offset)) }

// All yields the runs: records, active ones, waiting ones.
func (j *Job) All(yield func(*Run) bool) {
	for _, list := range [][]*Run{j.Records, j.Active, j.Waiting} {
		for _, r := range list {
			if !yield(r) {
				return
			}
		}
	}
}

// Run finds a run by its number, or is nil.
func (j *Job) Run(id uint64) *Run {
	for r := range j.All {
		if r.ID <= id && id <= max(r.ID, r.Through) {
			return r
		}
	}
	return nil
}

// Attempt finds an attempt by its token.
func (j *Job) Attempt(token uint64) (Attempt, bool) {
	for r := range j.All {
		for _, p := range r.Parts {
			if i := slices.IndexFunc(p.Attempts, func(a Attempt) bool { return a.Token == token }); i >= 0 {
				return p.Attempts[i], true
			}
		}
	}
	return Attempt{}, false
}

// Specs are the configured jobs, by name.
func (b Book) Specs() (out []Spec) {
	for _, name := range mapkeys.Sorted(b.Jobs) {
		if j := b.Jobs[name]; !j.Removed {
			out = append(out, *j.Spec)
		}
	}
	return out
}

// Waiting counts the runs that have not begun.
func (b Book) Waiting() (n int) {
	for _, j := range b.Jobs {
		n += len(j.Waiting)
	}
	return n
}

// Duty is an attempt that may be running.
type Duty struct {
	Job  *Job
	Run  *Run
	Part int
	Attempt
}

// On lists the attempts of a node in the order of their starts; for "" those of all nodes.
func (b Book) On(node string) (out []Duty) {
	for _, j := range b.Jobs {
		for _, r := range j.Active {
			for i := range r.Parts {
				if p := &r.Parts[i]; p.Running() && (node == "" || p.Latest().Node == node) {
					out = append(out, Duty{j, r, i, p.Latest()})
				}
			}
		}
	}
	slices.SortFunc(out, func(a, b Duty) int { return int(int64(a.Token - b.Token)) })
	return out
}
