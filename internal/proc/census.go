package proc

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// Census is a snapshot of the living processes. Taking one walks all processes of the
// machine, so concurrent callers share it; otherwise a thousand parallel stops would make a
// thousand walks.
type Census struct {
	All []Stat

	sessions, children map[int][]Stat
	marked             map[string][]Stat // by the entry of the environment
	tagged             map[uint64][]Stat
	tags               map[int]uint64

	readArguments sync.Once
	lastArgument  map[string][]Stat
}

// counter takes censuses. The zero value is ready.
type counter struct {
	mu      sync.Mutex
	next    *count // not begun yet: new callers may share it
	running bool
}

// count is a census that is asked for.
type count struct {
	done   chan struct{}
	result *Census
	err    error
}

var machine counter

// Count gives a census that was begun after the call: what was true then is in it.
func Count() (*Census, error) { return machine.take() }

func (c *counter) take() (*Census, error) {
	c.mu.Lock()
	if c.next == nil {
		c.next = &count{done: make(chan struct{})}
	}
	n := c.next
	if !c.running {
		c.running = true
		go c.run()
	}
	c.mu.Unlock()
	<-n.done
	return n.result, n.err
}

// run counts while there are callers.
func (c *counter) run() {
	for {
		c.mu.Lock()
		n := c.next
		c.next, c.running = nil, n != nil
		c.mu.Unlock()
		if n == nil {
			return
		}
		n.result, n.err = newCensus()
		close(n.done)
	}
}

// maxListings bounds a census on a machine whose processes come and go without a pause.
const maxListings = 10

// newCensus walks the processes. One that ends during the walk may have left a child that the list lacks, as when
// it daemonizes. So the list is read again, for those that are new in it.
func newCensus() (*Census, error) {
	c := &Census{sessions: map[int][]Stat{}, children: map[int][]Stat{}, marked: map[string][]Stat{}, tagged: map[uint64][]Stat{}, tags: map[int]uint64{}}
	seen := map[int]bool{}
	for round, again := 0, true; again && round < maxListings; round++ {
		pids, err := IDs()
		if err != nil {
			return nil, fmt.Errorf("cannot list the processes: %w", err)
		}
		again = false
		for _, pid := range pids {
			if !seen[pid] {
				seen[pid] = true
				again = !c.add(pid) || again
			}
		}
	}
	return c, nil
}

// add counts a process, unless it has ended.
func (c *Census) add(pid int) (lives bool) {
	s, err := Read(pid)
	if err != nil || s.Dead() {
		return false
	}
	c.All = append(c.All, s)
	c.sessions[s.Session] = append(c.sessions[s.Session], s)
	c.children[s.Parent] = append(c.children[s.Parent], s)
	if s.ofKernel {
		return true
	}
	marks := marksOf(pid)
	tag, err := readTag(pid) // last: it shows that the process was still there
	if err != nil {
		return false
	}
	// A container with a daemon of its own has the same marks. A sandbox that a resource has made has a parent here.
	if len(marks) == 0 && tag == 0 || !SameNamespace(pid) && !SameNamespace(s.Parent) {
		return true
	}
	for _, mark := range marks {
		c.marked[mark] = append(c.marked[mark], s)
	}
	c.tagged[tag], c.tags[pid] = append(c.tagged[tag], s), tag
	return true
}

// marksOf are the entries of a process's environment that may be marks.
func marksOf(pid int) (marks []string) {
	for entry := range bytes.SplitSeq(readMemory(pid, "environ"), []byte{0}) {
		if bytes.HasPrefix(entry, []byte(program.MarkPrefix)) {
			marks = append(marks, string(entry))
		}
	}
	return marks
}

// Tag is the tag of a process (see [program.Mark]), or 0.
func Tag(pid int) uint64 {
	tag, _ := readTag(pid) // it may have ended
	return tag
}

func readTag(pid int) (uint64, error) {
	limits, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	_, rest, _ := strings.Cut(string(limits), "Max file locks")
	soft, _, _ := strings.Cut(strings.TrimLeft(rest, " "), " ")
	if tag, _ := strconv.ParseUint(soft, 10, 64); program.IsTag(tag) { // "unlimited" is 0
		return tag, nil
	}
	return 0, err
}

// Marked are the processes that have a mark in their environment.
func (c *Census) Marked(m program.Mark) []Stat { return slices.Clone(c.marked[m.String()]) }

// EndingIn are the processes whose command line may end in these arguments.
func (c *Census) EndingIn(args []string) []Stat {
	if len(args) == 0 {
		return slices.Clone(c.All)
	}
	c.readArguments.Do(func() {
		c.lastArgument = map[string][]Stat{}
		for _, s := range c.All {
			if argv := Arguments(s.PID); len(argv) > 1 {
				c.lastArgument[argv[len(argv)-1]] = append(c.lastArgument[argv[len(argv)-1]], s)
			}
		}
	})
	return slices.Clone(c.lastArgument[args[len(args)-1]])
}

// WithDescendants are some processes, all that descend from them, and the sessions that they lead, each once.
// This process is left out, and so is a descendant that another resource has tagged.
func (c *Census) WithDescendants(roots []Stat) (family []Stat) {
	seen := map[int]bool{os.Getpid(): true}
	for next := slices.Clone(roots); len(next) > 0; next = next[1:] {
		s := next[0]
		if seen[s.PID] {
			continue
		}
		seen[s.PID], family = true, append(family, s)
		for _, near := range slices.Concat(c.children[s.PID], c.sessions[s.PID]) {
			if tag := c.tags[near.PID]; tag == 0 || tag == c.tags[s.PID] {
				next = append(next, near)
			}
		}
	}
	return family
}
