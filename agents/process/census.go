package process

import (
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/internal/proc"
)

// census is a snapshot of the running processes. Taking one walks all processes of the
// machine, so concurrent callers share it; otherwise a thousand parallel stops would make a
// thousand walks.
type census struct {
	sessions map[int][]proc.Stat // by session

	once   sync.Once
	marked map[string][]proc.Stat // by the pid file that their environment names
	tagged map[uint64][]proc.Stat
	all    []proc.Stat

	readArguments sync.Once
	lastArgument  map[string][]proc.Stat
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
	result *census
	err    error
}

// take gives a census that was begun after the call: what was true then is in it.
func (c *counter) take() (*census, error) {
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

func newCensus() (*census, error) {
	all, err := proc.All()
	if err != nil {
		return nil, fmt.Errorf("list the processes: %w", err)
	}
	c := &census{all: all, sessions: map[int][]proc.Stat{}}
	for _, s := range all {
		c.sessions[s.Session] = append(c.sessions[s.Session], s)
	}
	return c, nil
}

// withMark are the processes that bear the mark of a pid file. The environments are read
// once per census.
func (c *census) withMark(pidfile string) []proc.Stat {
	c.once.Do(c.index)
	return c.marked[pidfile]
}

// withTag are the processes that have the tag of a pid file.
func (c *census) withTag(pidfile string) []proc.Stat {
	c.once.Do(c.index)
	return c.tagged[tagFor(pidfile)]
}

// endingIn are the processes whose command line may end in these arguments.
func (c *census) endingIn(args []string) []proc.Stat {
	if len(args) == 0 {
		return slices.Clone(c.all)
	}
	c.readArguments.Do(func() {
		c.lastArgument = map[string][]proc.Stat{}
		for _, s := range c.all {
			if argv := proc.Arguments(s.PID); len(argv) > 1 {
				c.lastArgument[argv[len(argv)-1]] = append(c.lastArgument[argv[len(argv)-1]], s)
			}
		}
	})
	return slices.Clone(c.lastArgument[args[len(args)-1]])
}

// withDescendants are some processes and all that descend from them.
func (c *census) withDescendants(roots []proc.Stat) []proc.Stat {
	children := map[int][]proc.Stat{}
	for _, s := range c.all {
		children[s.Parent] = append(children[s.Parent], s)
	}
	family := slices.Clone(roots)
	for i := 0; i < len(family); i++ {
		family = append(family, children[family[i].PID]...)
		delete(children, family[i].PID)
	}
	return family
}

func (c *census) index() {
	c.marked, c.tagged = map[string][]proc.Stat{}, map[uint64][]proc.Stat{}
	for _, s := range c.all {
		if file, ok := markOf(s.PID); ok {
			c.marked[file] = append(c.marked[file], s)
		}
		if tag := tagOf(s.PID); tag != 0 {
			c.tagged[tag] = append(c.tagged[tag], s)
		}
	}
}

// markOf is the pid file that a process's environment names. That of a container
// is another's: its own daemon happens to use the same path.
func markOf(pid int) (string, bool) {
	file, ok := proc.Variable(pid, markVariable)
	return file, ok && proc.SameNamespace(pid)
}
