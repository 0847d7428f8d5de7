package hosts_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

var (
	seed    = flag.Uint64("seed", 1, "the seed of the random administrator")
	actions = flag.Int("actions", 100, "how many actions the random administrator takes")
)

// Whatever an administrator does, each confirmed row stays on the primary, or in a place that the status names: on a
// node whose data differs, or in kept data. The only exceptions are rows of which a restore has destroyed every copy.
func TestReplicationContractWithAnAdministrator(t *testing.T) {
	for name, setUp := range map[string]func(*testing.T) subject{
		"postgres": administeredPostgres,
		"mysql":    administeredMySQL,
		"mariadb":  administeredMariaDB,
		"redis":    administeredRedis,
		"sites":    administeredSites,
	} {
		t.Run(name, func(t *testing.T) {
			alongside(t)
			administer(t, setUp(t), (*administrator).actRandomly)
		})
	}
}

// subject is a database under the administrator. Its scripts run in 'bash -e' on one host.
type subject struct {
	*database // resource, process, data and connect are used
	sites     []*cluster

	// These add the row whose number is $0, and succeed only if the server has confirmed it.
	importDump     string // on the primary
	writeOnReplica string // on a streaming replica; it may lose a race against the agent
	writeManually  string // starts and stops a server on a node that is in standby

	// These print one number for each row.
	list     string // of a primary, a replica, or a node whose data differs
	listKept string // of the kept data in the directory $0

	actions []action                  // in addition to the common ones
	advise  func(*administrator) bool // optional: follows advice of its own, and reports whether there was any
}

type action struct {
	name string
	do   func(*administrator)
}

var commonActions = []action{
	{"take snapshots", (*administrator).takeSnapshots},
	{"restore the data of some nodes", func(a *administrator) { a.restore(a.some(), false) }},
	{"restore some nodes with the cluster's state", func(a *administrator) { a.restore(a.some(), true) }},
	{"cut the power", func(a *administrator) { a.unaided = true; a.reboot(a.some()) }},
	{"import a dump", (*administrator).importOnPrimary},
	{"write on a replica", (*administrator).writeBesideThePrimary},
	{"start a server manually", func(a *administrator) { a.startManually(pick(a, a.nodes)) }},
	{"remove and add the resource", (*administrator).addAgain},
	{"follow the advice", (*administrator).resolveDifferences},
}

// rowSet holds the numbers of rows.
type rowSet map[string]bool

type administrator struct {
	subject
	t       *testing.T
	lab     *hosts.Lab
	nodes   []string // of all sites
	random  *rand.Rand
	step    int
	unaided bool // the cluster must recover from this action without an operator

	// The result of the last look.
	primary         string
	following, held []string
	kept            []apitypes.KeptData

	snapshots map[string]rowSet // by node
	keptRows  map[string]rowSet // by node and description

	writing   sync.Mutex // is held during a write, and to pause the writer
	confirmed rowSet
}

func administer(t *testing.T, s subject, work func(*administrator)) {
	a := &administrator{
		subject: s, t: t, lab: s.sites[0].lab, random: rand.New(rand.NewPCG(*seed, 0)),
		snapshots: map[string]rowSet{}, keptRows: map[string]rowSet{}, confirmed: rowSet{},
	}
	for _, c := range s.sites {
		c.seen.Stop() // both look for the web service
		c.asked.Stop()
		a.nodes = append(a.nodes, c.nodes...)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	defer writer.Wait()
	defer cancel()
	writer.Go(func() { a.keepWriting(ctx) })
	a.unaided = true
	a.settle()
	work(a)
	a.paused(func() { t.Logf("%d confirmed rows were checked", len(a.confirmed)) })
}

func (a *administrator) actRandomly() {
	a.takeSnapshots()
	all := slices.Concat(commonActions, a.actions)
	for a.step = range *actions {
		next := pick(a, all)
		a.t.Logf("%s seed %d, action %d: %s (primary %s, differing %v)", time.Now().Format(time.TimeOnly), *seed, a.step+1, next.name, a.primary, a.held)
		a.unaided = false
		next.do(a)
		a.settle()
	}
}

func (a *administrator) keepWriting(ctx context.Context) {
	var conn rows
	for id := 0; ctx.Err() == nil; id++ {
		a.paused(func() {
			short, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
			defer cancel()
			if conn == nil {
				conn, _ = a.connect(short, fromClient(a.lab)) // nil while there is no primary
			} else if conn.add(short, id) == nil {
				a.confirmed[fmt.Sprint(id)] = true
			} else {
				conn.close(short)
				conn = nil
			}
		})
		_ = sleep.For(ctx, 50*time.Millisecond) // the rate of the workload
	}
}

func (a *administrator) paused(do func()) {
	a.writing.Lock()
	defer a.writing.Unlock()
	do()
}

func pick[T any](a *administrator, from []T) T { return from[a.random.IntN(len(from))] }

// some returns at least one node.
func (a *administrator) some() []string {
	order := a.random.Perm(len(a.nodes))[:1+a.random.IntN(len(a.nodes))]
	return lists.Map(order, func(n int) string { return a.nodes[n] })
}

func (a *administrator) siteOf(node string) *cluster {
	return a.sites[slices.IndexFunc(a.sites, func(c *cluster) bool { return slices.Contains(c.nodes, node) })]
}

func (a *administrator) must(err error) {
	a.t.Helper()
	a.sites[0].must(err)
}

func (a *administrator) run(node, script string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(a.t.Context(), testenv.Hang)
	defer cancel()
	return a.lab.Exec(ctx, node, append([]string{"bash", "-o", "pipefail", "-ec", "cd /\n" + script}, args...)...)
}

// crm runs a command that the cluster may refuse, because its state has changed since the last look.
func (a *administrator) crm(node, command string) error {
	out, err := a.run(node, "crm -y "+command)
	a.t.Logf("  %s# crm %s\n%s", node, command, out)
	return err
}

// write runs one of the scripts that add a row.
func (a *administrator) write(node, script string) error {
	row := fmt.Sprint(1_000_000_000 + a.step)
	a.t.Logf("  row %s on %s", row, node)
	_, err := a.run(node, script, row)
	if err == nil {
		a.paused(func() { a.confirmed[row] = true })
	}
	return err
}

// takeSnapshot copies the cluster's state, and the data $0 with all that belongs beside it, while the processes $1 are
// frozen. Kept data never changes, so links are enough. The daemon may replace a file during the copy.
const takeSnapshot = `s=/var/lib/snapshot; rm -rf $s; mkdir $s
pkill -STOP -x $1 || true; trap "pkill -CONT -x $1 || true" EXIT
until cp -a --parents /var/lib/holdfast $s; do rm -r $s/*; done
for path in $0 $0.*; do
	case $path in *.discarded) cp -al --parents $path $s ;; *) [ ! -e $path ] || cp -a --parents $path $s ;; esac
done`

// restoreSnapshot takes the data directory, a find expression for the entries to delete in it, and further directories.
const restoreSnapshot = `s=/var/lib/snapshot; data=%s
find $data -mindepth 1 %s -delete
find $data -depth -type d | while read -r dir; do [ -d "$s$dir" ] || rmdir "$dir"; done
cp -a $s$data/. $data
rm -rf $data.*
for path in $s$data.*; do [ ! -e $path ] || cp -al $path ${path#$s}; done
for dir in %s; do find $dir -mindepth 1 -delete; cp -a $s$dir/. $dir; done`

func (a *administrator) takeSnapshots() {
	a.paused(func() {
		for _, node := range a.nodes {
			a.snapshots[node] = a.rowsOn(node)
			_, err := a.run(node, takeSnapshot, a.data, a.process)
			a.must(err)
		}
	})
}

// restore cuts the power of some nodes, and boots them from their snapshots.
func (a *administrator) restore(nodes []string, withState bool) {
	inPlace := a.random.IntN(2) == 0 // as with a disk snapshot, the directories keep their identity
	a.t.Log("  in place:", inPlace)
	script := fmt.Sprintf(restoreSnapshot, a.data, map[bool]string{true: "! -type d"}[inPlace], map[bool]string{true: "/var/lib/holdfast"}[withState])
	a.paused(func() {
		left := rowSet{}
		for _, node := range a.nodes {
			if slices.Contains(nodes, node) {
				maps.Copy(left, a.snapshots[node])
				mustExec(a.t, a.lab, node, "sh", "-c", beforeTheDaemon, script)
			} else {
				maps.Copy(left, a.rowsOn(node))
			}
		}
		maps.DeleteFunc(a.confirmed, func(row string, _ bool) bool { return !left[row] })
		a.reboot(nodes)
	})
	for _, c := range a.sites {
		if intact := lists.Filter(c.nodes, func(node string) bool { return !slices.Contains(nodes, node) }); withState && len(intact) == 1 && len(c.nodes) > 2 {
			a.recoverFrom(c, intact[0])
		}
	}
}

// recoverFrom follows the manual after a majority has lost its log: restored nodes cannot vote. They must still be off.
func (a *administrator) recoverFrom(c *cluster, node string) {
	off := strings.Join(lists.Filter(c.nodes, func(other string) bool { return other != node }), ",")
	testenv.Await(a.t, "the recovery is accepted", func() bool { // it is refused while the last heartbeats are recent
		_, err := a.run(node, "crm -y cluster recover --from-minority --off "+off)
		return err == nil
	})
}

// reboot cuts the power of some nodes at once. They boot when the administrator next looks.
func (a *administrator) reboot(nodes []string) {
	a.t.Log("  power cut of", nodes)
	(&cluster{t: a.t, lab: a.lab, nodes: nodes}).powerCut()
}

func (a *administrator) importOnPrimary() {
	a.must(a.write(a.primary, a.importDump))
	if a.random.IntN(2) == 0 {
		a.reboot([]string{a.primary})
	}
}

func (a *administrator) writeBesideThePrimary() {
	if len(a.following) == 0 {
		a.resolveDifferences()
	} else if err := a.write(pick(a, a.following), a.writeOnReplica); err != nil {
		a.t.Log("  not confirmed:", err)
	}
}

func (a *administrator) startManually(node string) {
	a.must(a.crm(node, "-F --no-wait node standby "+node))
	c := a.siteOf(node)
	c.await("the instance has stopped", time.Minute, func(s *api.Status) bool {
		return c.settled(s) && slices.Contains(instances(s, func(i apitypes.Instance) bool { return i.State == apitypes.InstanceStopped }), node)
	})
	a.must(a.write(node, a.writeManually))
	a.must(a.crm(node, "-F --no-wait node online "+node))
}

func (a *administrator) addAgain() {
	c := pick(a, a.sites)
	client := c.client(c.nodes[0])
	defer client.Close()
	before, err := client.Config(a.t.Context())
	a.must(err)
	for _, documents := range [][]state.Document{{{Name: "test.hcl", Text: c.document("")}}, before.Documents} {
		c.await("no server runs without its resource", time.Minute, c.settled)
		now, err := client.Config(a.t.Context())
		a.must(err)
		_, err = client.Commit(a.t.Context(), api.Candidate{Base: now.Version, Documents: documents, CheckOptions: apitypes.CheckOptions{Force: true}})
		a.must(err)
	}
}

// resolveDifferences takes one of the two ways that 'crm db status' offers for a node whose data differs.
func (a *administrator) resolveDifferences() {
	if len(a.held) > 0 && a.random.IntN(3) == 0 && a.follow(pick(a, a.held), "promote") {
		return
	}
	for _, node := range a.held {
		if !a.follow(node, "rebuild") {
			a.t.Fatal("the advice to rebuild", node, "is missing or does not work")
		}
	}
}

// follow runs a 'crm db' command for a node if the status advises it, and reports whether the command succeeded.
func (a *administrator) follow(node, verb string) bool {
	text, _ := a.run(node, "crm db status; crm status") // the exit code tells the health
	advice := regexp.MustCompile(`crm (db ` + verb + ` (` + node + `|NODE)( --accept-loss)?( --resource \w+)?)`).FindStringSubmatch(text)
	return advice != nil && a.crm(node, strings.Replace(advice[1], "NODE", node, 1)) == nil
}

// patience is how long the administrator watches an unchanging problem before following the advice for it.
const patience = 8 * time.Second

// settle returns when the primary confirms rows, each other node follows it or is reported, and no row is lost.
func (a *administrator) settle() {
	a.t.Helper()
	var problem error
	since, written := time.Now(), 0
	a.paused(func() { written = len(a.confirmed) })
	if !testenv.PollFor(testenv.Hang, func() bool {
		last := problem
		if problem = a.look(); problem == nil {
			a.paused(func() { problem = a.check(written) })
		} else if last == nil || last.Error() != problem.Error() || errors.Is(problem, errBusy) {
			since = time.Now()
		} else if !a.unaided && time.Since(since) > patience {
			a.t.Log(" ", problem)
			a.help()
			since = time.Now()
		}
		return problem == nil
	}) {
		for _, c := range a.sites {
			_ = a.crm(c.nodes[0], "db status") // for the log
		}
		a.t.Fatal(problem)
	}
}

// help follows the advice for a database without a primary, or for nodes that neither follow nor differ.
func (a *administrator) help() {
	if a.advise != nil && a.advise(a) {
		return
	}
	if a.primary == "" {
		a.follow(pick(a, a.nodes), "promote")
		return
	}
	for _, node := range a.nodes {
		if node != a.primary && !slices.Contains(a.following, node) && !slices.Contains(a.held, node) {
			a.follow(node, "rebuild")
		}
	}
}

var errBusy = errors.New("a node is missing, or an operation is pending")

// look reads the status of each site. It also switches hosts on, and ends the standby that repeated fencing causes.
func (a *administrator) look() (problem error) {
	a.primary, a.following, a.held, a.kept = "", nil, nil, nil
	for _, node := range a.nodes {
		if !a.lab.On(node) {
			a.must(a.lab.Power().On(a.t.Context(), node))
		}
	}
	for _, c := range a.sites {
		s, err := c.status(a.t.Context())
		if err != nil || len(s.Databases) == 0 {
			return errors.Join(errBusy, err)
		}
		for _, n := range s.Nodes {
			if n.Online && n.Standby {
				return errors.Join(errBusy, a.crm(n.Name, "-F --no-wait node online "+n.Name))
			}
		}
		if !c.settled(s) || !a.caughtUp(c, s) {
			return errBusy
		}
		a.kept = append(a.kept, s.Databases[0].Kept...)
		for _, i := range s.Databases[0].Instances {
			switch {
			case i.Differs != "":
				a.held = append(a.held, i.Node)
			case i.State == apitypes.InstanceStreaming:
				a.following = append(a.following, i.Node)
			case i.State == apitypes.InstanceRunning && a.primary == "":
				a.primary = i.Node
			default:
				problem = errors.Join(problem, fmt.Errorf("%s is %s", i.Node, i.State))
			}
		}
	}
	if a.primary == "" {
		return errors.Join(problem, errors.New("there is no primary"))
	}
	return problem
}

// caughtUp reports whether every daemon runs and has joined. Directly after a power cut, a status still shows the past.
func (a *administrator) caughtUp(c *cluster, s *api.Status) bool {
	return !slices.ContainsFunc(c.nodes, func(node string) bool {
		own, err := (&cluster{lab: a.lab, nodes: []string{node}}).status(a.t.Context())
		return err != nil || own.Index < s.Index || !c.settled(own)
	})
}

// check compares the rows of all places while the writer is paused.
func (a *administrator) check(written int) error {
	if len(a.confirmed) < written+3 {
		return errors.New("the primary confirms no rows")
	}
	found, err := a.read(a.primary, a.list)
	for _, node := range a.following {
		if rows, err := a.read(node, a.list); err != nil || !maps.Equal(rows, found) {
			return errors.Join(err, fmt.Errorf("%s is streaming, but its %d rows are not the %d of %s", node, len(rows), len(found), a.primary))
		}
	}
	for _, node := range a.held {
		rows, failed := a.read(node, a.list)
		maps.Copy(found, rows)
		err = errors.Join(err, failed)
	}
	for _, k := range a.kept {
		rows, failed := a.readKept(k)
		maps.Copy(found, rows)
		err = errors.Join(err, failed)
	}
	if lost := lists.Filter(mapkeys.Sorted(a.confirmed), func(row string) bool { return !found[row] }); err == nil && lost != nil {
		return fmt.Errorf("%d confirmed rows are lost: %.200s", len(lost), fmt.Sprint(lost))
	}
	return err
}

func (a *administrator) read(node, script string, args ...string) (rowSet, error) {
	out, err := a.run(node, script, args...)
	rows := rowSet{}
	for row := range strings.FieldsSeq(out) {
		rows[row] = true
	}
	return rows, err
}

func (a *administrator) readKept(k apitypes.KeptData) (rows rowSet, err error) {
	if _, err := os.Stat(a.lab.Path(k.Node, k.Path)); err != nil {
		return nil, err
	}
	if rows = a.keptRows[k.Node+k.Text]; rows == nil {
		if rows, err = a.read(k.Node, a.listKept, k.Path); err == nil {
			a.keptRows[k.Node+k.Text] = rows
		}
	}
	return rows, err
}

// rowsOn returns the rows of a node's server and of its kept data.
func (a *administrator) rowsOn(node string) rowSet {
	all, err := a.read(node, a.list)
	a.must(err)
	for _, k := range lists.Filter(a.kept, func(k apitypes.KeptData) bool { return k.Node == node }) {
		rows, err := a.readKept(k)
		a.must(err)
		maps.Copy(all, rows)
	}
	return all
}
