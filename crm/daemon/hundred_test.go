package daemon_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestHundred forms a cluster of a hundred processes, of which many join at the same time,
// as a tool for whole rooms of machines does it. It looks at what they cost when nothing
// happens, and how soon one is missed.
func TestHundred(t *testing.T) {
	if !testenv.Soak() {
		t.Skip("left out: HOLDFAST_ACCEPTANCE=full runs it")
	}
	// A hundred machines have a hundred disks: on one, they would wait for each other.
	if memory := "/dev/shm"; isDir(memory) {
		t.Setenv("TMPDIR", memory)
	}
	const count = 100
	began := time.Now()
	first := newNode(t, "n1")
	if err := daemon.InitCluster(first.place(), "test", time.Now()); err != nil {
		t.Fatal(err)
	}
	first.start()
	first.until("a leader", func(s *api.Status) bool { return s.Cluster.Quorum })
	nodes := []*node{first}
	const together = 20
	type joined struct {
		node *node
		err  error
	}
	answers := make(chan joined, together)
	for begun := 1; len(nodes) < count; {
		for ; begun < count && begun-len(nodes) < together; begun++ {
			n := newNode(t, fmt.Sprint("n", begun+1))
			place := n.place()
			go func() { answers <- joined{n, joinBy(t.Context(), first, place)} }()
		}
		a := <-answers
		if a.err != nil {
			t.Fatal(a.err)
		}
		a.node.apart = os.Geteuid() == 0 // a daemon looks through /proc after each command
		a.node.start()
		nodes = append(nodes, a.node)
	}
	t.Logf("%d processes started after %v", count, time.Since(began))
	formed := first.until("all are members", func(s *api.Status) bool {
		members := 0
		for _, n := range s.Nodes {
			if n.Phase == "member" && n.Membership == "up" {
				members++
			}
		}
		return members == count
	})
	testenv.Within(t, "forming the cluster", time.Since(began), 3*time.Minute)
	all := time.Duration(0)
	for _, used := range cpu(t, nodes) {
		all += used
	}
	t.Logf("%d members after %v and %v of processor time, %d of them vote", count, time.Since(began), all, formed.Cluster.Voters)

	<-time.After(time.Minute) // the last voters begin to vote, and memory that forming took is given back
	before := cpu(t, nodes)
	const quiet = 20 * time.Second
	<-time.After(quiet)
	var shares []float64
	for i, used := range cpu(t, nodes) {
		shares = append(shares, 100*(used-before[i]).Seconds()/quiet.Seconds())
	}
	t.Logf("idle: the DC uses %.1f %% of a processor", shares[0])
	slices.Sort(shares)
	t.Logf("idle: %.1f %% (median), %.1f %% (most)", shares[count/2], shares[count-1])

	for range 5 {
		asked := time.Now()
		outcomes, err := first.client.Exec(t.Context(), remoteexec.Run{Order: remoteexec.Order{On: "@all"}, Command: []string{"true"}}, func(remoteexec.Progress) {})
		if err != nil || len(outcomes.Failed()) > 0 {
			t.Fatalf("a command on all nodes: %v; it has failed on %v", err, outcomes.Failed())
		}
		t.Logf("%d nodes have run a command after %v", len(outcomes), time.Since(asked))
	}

	victim := nodes[count-1]
	victim.kill()
	killed := time.Now()
	var state string
	testenv.Await(t, "the killed node is not up", func() bool {
		c, err := first.client.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		state = c.Members[slices.IndexFunc(c.Members, func(m api.Member) bool { return m.Name == victim.name })].State
		return state != "up"
	})
	t.Logf("%s killed: %s after %v", victim.name, state, time.Since(killed))
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// cpu is what each process has used so far.
func cpu(t *testing.T, nodes []*node) []time.Duration {
	t.Helper()
	var out []time.Duration
	for _, n := range nodes {
		b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.cmd.Process.Pid))
		if err != nil {
			t.Fatal(err)
		}
		fields := strings.Fields(string(b[strings.LastIndexByte(string(b), ')')+1:]))
		ticks := 0
		for _, f := range fields[11:13] { // proc_pid_stat(5): utime, stime
			v := 0
			if _, err := fmt.Sscan(f, &v); err != nil {
				t.Fatal(err)
			}
			ticks += v
		}
		out = append(out, time.Duration(ticks)*10*time.Millisecond)
	}
	return out
}
