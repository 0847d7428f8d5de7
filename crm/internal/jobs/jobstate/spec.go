package jobstate

import (
	"cmp"
	"path"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// Limits. Every member keeps the whole book in memory and in each snapshot.
const (
	MaxJobs      = 1000
	MaxShards    = 256
	MaxWaiting   = 10_000  // runs of all jobs together
	MaxArguments = 2 << 10 // bytes of one run
	MaxKey       = 255     // bytes of an idempotency key
	MaxTail      = 1 << 10 // bytes of an attempt's output that its record keeps
	MaxLosses    = 3       // a part that was on so many lost nodes may be their cause, and fails

	keepRecords  = 100 // of a job; those of submitted runs stay longer, since they hold the keys
	maxRecords   = 10_000
	maxBytes     = 8 << 20 // of all records
	keepAttempts = 10      // of a part
)

// Time limits for a run that has to leave its node.
const (
	DrainWait = 10 * time.Minute // to finish, on a node that is being drained
	StopGrace = 30 * time.Second // between SIGTERM and SIGKILL
)

// Spec is a job as it is configured. An empty field has the default, which is named first.
type Spec struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	RenamedFrom string `json:"renamed-from,omitempty"`

	Command     string            `json:"command"`
	Shell       string            `json:"shell,omitempty"` // gets -c and the whole command
	Input       string            `json:"input,omitempty"`
	User        string            `json:"user,omitempty"`
	Directory   string            `json:"directory,omitempty"`
	Environment map[string]string `json:"environment,omitempty"` // values as secretref writes them
	Timeout     time.Duration     `json:"timeout-ns,omitempty"`
	Background  string            `json:"background,omitempty"` // fail, wait, stop

	Schedule    string        `json:"schedule,omitempty"`
	Timezone    string        `json:"timezone,omitempty"`
	After       []string      `json:"after,omitempty"`
	Overlap     string        `json:"overlap,omitempty"` // skip, wait, replace
	Missed      string        `json:"missed,omitempty"`  // once, skip
	StartWithin time.Duration `json:"start-within-ns,omitempty"`
	Limit       int           `json:"limit,omitempty"` // maximum number of concurrent runs

	Ticket    string            `json:"ticket,omitempty"` // the job runs only while the cluster holds it
	With      []Tie             `json:"with,omitempty"`
	Nodes     []Tie             `json:"nodes,omitempty"` // prefers and avoids
	Locations []policy.Location `json:"locations,omitempty"`
	EveryNode bool              `json:"every-node,omitempty"`
	Shards    int               `json:"shards,omitempty"`

	OnLost     string        `json:"on-lost,omitempty"`  // fence, start, fail
	OnDrain    string        `json:"on-drain,omitempty"` // wait, stop
	Retries    int           `json:"retries,omitempty"`
	RetryDelay time.Duration `json:"retry-delay-ns,omitempty"`
}

// Variables are in the environment of each attempt. In a command without a shell, only these are replaced.
var Variables = []string{"HOLDFAST_JOB", "HOLDFAST_RUN", "HOLDFAST_ATTEMPT", "HOLDFAST_NOMINAL", "HOLDFAST_TOKEN", "HOLDFAST_NODE", "SHARD", "SHARDS"}

// Infinity is the score that means always, and with a minus never.
const Infinity = 1_000_000

// Tie draws a job to a resource or node, or keeps it away.
type Tie struct {
	Name  string `json:"name"`
	Role  string `json:"role,omitempty"`
	Score int    `json:"score"`
}

// String is the name as the configuration writes it.
func (t Tie) String() string {
	if t.Role == "" {
		return t.Name
	}
	return t.Name + "." + t.Role
}

// Mandatory reports whether the tie is a requirement or a ban, as opposed to a preference.
func (t Tie) Mandatory() bool { return t.Score >= Infinity || t.Score <= -Infinity }

// BrokenBy reports whether a task of the tied resource makes its node unsuitable for a run.
func (t Tie) BrokenBy(task string) bool {
	role, requires := policy.Role(t.Role), t.Score > 0
	switch {
	case !t.Mandatory():
		return false
	case task == policy.TaskStop, task == policy.TaskMigrateTo:
		return requires
	case task == policy.TaskStart, task == policy.TaskMigrateFrom:
		return !requires && role != policy.RolePromoted
	case task == policy.TaskPromote:
		return requires && role == policy.RoleUnpromoted || !requires && role == policy.RolePromoted
	case task == policy.TaskDemote:
		return requires && role == policy.RolePromoted || !requires && role == policy.RoleUnpromoted
	}
	return false
}

// DefaultPath is the PATH of a job that sets none.
const DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Paths returns the absolute paths that the words of the command and the shell can refer to.
func (s *Spec) Paths() map[string]bool {
	paths := map[string]bool{}
	dirs := append(strings.Split(cmp.Or(s.Environment["PATH"], DefaultPath), ":"), s.Directory)
	words, _ := program.Words(s.Command) // finds quoted paths; a script for a shell need not split
	separates := func(r rune) bool { return strings.ContainsRune(" \t\n;&|()<>='\"`", r) }
	for _, word := range append(words, strings.FieldsFunc(s.Shell+" "+s.Command, separates)...) {
		if path.IsAbs(word) {
			paths[path.Clean(word)] = true
			continue
		}
		for _, dir := range dirs {
			paths[path.Join(dir, word)] = true
		}
	}
	return paths
}

// AtOnce is how many runs may be active.
func (s *Spec) AtOnce() int { return cmp.Or(s.Limit, 1) }

// Deadline is how long after its nominal time a run may still begin; 0 is until the next firing.
func (s *Spec) Deadline() time.Duration {
	if s.Missed == "skip" {
		return cmp.Or(s.StartWithin, time.Minute)
	}
	return s.StartWithin
}
