package hosts_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// ofTheMoment are the nodes, durations and times in what the page about jobs shows.
var ofTheMoment = regexp.MustCompile(`on n\d|\b[\d.]+(m?s|h)\b|Thu 02:30 CET`)

// playJobs saves the block of a section of the page about jobs on n1, and types the section's commands.
func (c *cluster) playJobs(section, file string) {
	c.t.Helper()
	page, err := os.ReadFile("../../docs/jobs.md")
	c.must(err)
	_, text, _ := strings.Cut(string(page), "\n## "+section+"\n")
	blocks := codeBlock.FindAllStringSubmatch(text, 2)
	mustExec(c.t, c.lab, "n1", "sh", "-c", `printf %s "$0" >/`+file, blocks[0][2])
	transcript := readTranscript(blocks[1][2])
	for i, l := range transcript {
		transcript[i].prints = ofTheMoment.ReplaceAllString(l.prints, "…")
	}
	c.play(transcript)
}

// dumpOnReplica runs the manual's nightly dump, and takes it away again.
func (c *cluster) dumpOnReplica() {
	c.playJobs("A nightly dump", "jobs.hcl")
	on := c.awaitRun("dump", 1, (*apitypes.Run).Over).Node
	if dump := mustExec(c.t, c.lab, on, "sh", "-c", "zcat ~postgres/dump-*.sql.gz"); on == c.promoted("db") || !strings.Contains(dump, "CREATE TABLE public.written") {
		c.t.Errorf("%s is the primary, or its dump lacks the table", on)
	}
	mustExec(c.t, c.lab, "n1", "crm", "-y", "configure", "delete", "dump", "ops")
}

// askAny asks the hosts in turn, until one answers.
func (c *cluster) askAny(ask func(context.Context, *api.Client) error) {
	for tick, n := time.Tick(20*time.Millisecond), 0; n < 3000; n++ {
		client := c.client(c.lab.Hosts()[n%len(c.lab.Hosts())])
		ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Second)
		err := ask(ctx, client)
		cancel()
		if client.Close(); err == nil {
			return
		} else if <-tick; n == 2999 {
			c.t.Error(err)
		}
	}
}

func (c *cluster) awaitRun(job string, id uint64, pleases func(*apitypes.Run) bool) (r *apitypes.Run) {
	c.t.Helper()
	c.askAny(func(ctx context.Context, client *api.Client) (err error) {
		if r, err = client.Run(ctx, job, id); err == nil && !pleases(r) {
			return fmt.Errorf("the run stays as it is: %+v", r)
		}
		return err
	})
	if c.t.Failed() {
		c.t.FailNow()
	}
	return r
}

// heldJob has a pipe open until a line comes through it, which is its exit code. It counts its starts.
const heldJob = `#!/bin/sh
echo $HOLDFAST_RUN >>/run/job.starts
mkfifo /run/job.pipe 2>/dev/null
read -r code 0<>/run/job.pipe
exit $code
`

// TestJobs kills the daemon in a run, and then the node.
func TestJobs(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3, hosts.File{Path: "/usr/local/bin/job", Mode: 0o755, Data: []byte(heldJob)})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", `job "held" { command = "job" }`)
	c.playJobs("Queues for applications", "queue.hcl")
	inside := hosts.Subject{Pipe: "/run/job.pipe"}
	c.seen = c.lab.Observe(inside)
	t.Cleanup(c.seen.Stop)
	daemonKills, nodeKills, id := 2, 1, uint64(0)
	if full() {
		daemonKills, nodeKills = 50, 10
	}
	begin := func(host string) {
		c.await("all vote", time.Minute, c.whole)
		id++
		mustExec(t, c.lab, host, "crm", "job", "run", "held")
	}
	end := func(host string, code int) *apitypes.Run {
		mustExec(t, c.lab, host, "sh", "-c", fmt.Sprintf("echo %d >/run/job.pipe", code))
		return c.awaitRun("held", id, (*apitypes.Run).Over)
	}
	for round := range daemonKills {
		begin("n1")
		if round%2 == 0 { // else the kill may come before the command
			c.awaitHolder(inside)
		}
		host := c.awaitRun("held", id, func(r *apitypes.Run) bool { return r.Node != "" }).Node
		c.killDaemon(host)
		c.awaitHolder(inside)
		r := end(host, round+1)
		if starts := strings.Fields(mustExec(t, c.lab, host, "cat", "/run/job.starts")); len(r.Attempts) != 1 || r.ExitCode != round+1 || len(slices.Compact(slices.Clone(starts))) != len(starts) {
			t.Fatalf("%s has started %v, and the run is %+v", host, starts, r)
		}
	}
	t.Logf("%d daemons were killed in a run: one start each, and its exit code", daemonKills)

	c.faulty.SetFault(hostagent.AllHosts, hostagent.Fault{Slow: hostagent.Span(2 * time.Second)})
	var gaps []time.Duration
	for round := range nodeKills {
		for _, host := range c.lab.Hosts() {
			c.await("all are back", time.Minute, c.settled)
			c.welcome(host)
		}
		begin("n1")
		host, killed := c.awaitHolder(inside), time.Now()
		if round%2 == 0 { // it goes on until it is fenced, unless it ends the run by itself
			c.must(c.lab.Cut(host))
		} else {
			c.kill(host)
		}
		record := c.fencedFirstWithin(host, killed)
		c.must(c.lab.Heal(host))
		next := c.awaitHolder(inside, host)
		spans := c.seen.Spans()
		gaps = append(gaps, spans[slices.IndexFunc(spans, func(s hosts.Span) bool { return s.Host == next && s.First.After(killed) })].First.Sub(record.Ended))
		if r := end(next, 0); r.State != "ok" || len(r.Attempts) != 2 || r.Attempts[0].State != "lost" || gaps[round] < 0 {
			t.Fatalf("it began again %s after the fencing, and the run is %+v", ms(gaps[round]), r)
		}
	}
	t.Logf("%d times the next attempt began %s to %s after the confirmation", nodeKills, ms(slices.Min(gaps)), ms(slices.Max(gaps)))
	testenv.Within(t, "the next attempt begins", slices.Max(gaps), time.Second)
	c.neverTwo()
}

func (c *cluster) fencedFirstWithin(target string, since time.Time) api.FenceRecord {
	c.await(target+" is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, since) })
	return c.fencedFirst(target, since)
}

// TestJobsBesideCron starts one command each minute from cron and from the cluster.
func TestJobsBesideCron(t *testing.T) {
	onlyInAFullRun(t)
	if _, err := exec.LookPath("cron"); err != nil {
		testenv.Missing(t, "needs cron")
	}
	const minutes = 5
	c := newCluster(t, 3, hosts.File{Path: "/etc/cron.d/stamp", Data: []byte("* * * * * root date +\\%s.\\%N >>/run/cron.stamps\n")})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", `job "stamp" {
  command  = "date +%s.%N >>/run/job.stamps"
  shell    = "/bin/sh"
  schedule = "* * * * *"
  prefers  = [n2]
}`)
	mustExec(t, c.lab, "n2", "systemd-run", "cron", "-f")
	if !testenv.PollFor(minutes*time.Minute+testenv.Hang, func() bool {
		cron, _ := c.lab.Read("n2", "/run/cron.stamps") // the files are missing until the first run
		job, _ := c.lab.Read("n2", "/run/job.stamps")
		return min(strings.Count(string(cron), "\n"), strings.Count(string(job), "\n")) >= minutes
	}) {
		t.Fatalf("cron or the job has not run %d times", minutes)
	}
	delay := func(file string) time.Duration {
		var all []time.Duration
		for stamp := range strings.FieldsSeq(mustExec(t, c.lab, "n2", "cat", file)) {
			at, err := strconv.ParseFloat(stamp, 64)
			c.must(err)
			all = append(all, time.Duration(at*1e9)%time.Minute)
		}
		t.Logf("%s: %v", file, all)
		return median(all)
	}
	ours, theirs := delay("/run/job.stamps"), delay("/run/cron.stamps")
	if t.Logf("from the minute to the command: %s, and cron %s: %.2f times", ms(ours), ms(theirs), float64(ours)/float64(theirs)); 2*ours > theirs {
		t.Error("that is above a half")
	}
}

// BenchmarkIdleJobs runs a cluster with 1,000 jobs that are not due beside one without.
func BenchmarkIdleJobs(b *testing.B) {
	const sample = time.Minute
	c, other := newCluster(b, 3), newCluster(b, 3)
	other.configure("")
	c.configure("", `job "idle" {
  for_each = toset([for n in range(1000) : "j${n}"])
  command  = "true"
  schedule = "0 0 29 2 *"
  timezone = "Europe/Berlin"
}`)
	for _, c := range []*cluster{c, other} {
		c.seen.Stop()
		c.asked.Stop()
		c.await("all vote", time.Minute, c.whole)
	}
	<-time.After(10 * time.Second) // for what follows a commit
	with, without := -c.daemonTime(), -other.daemonTime()
	for b.Loop() {
		<-time.After(sample)
	}
	with, without = with+c.daemonTime(), without+other.daemonTime()
	b.ReportMetric(100*with.Seconds()/b.Elapsed().Seconds(), "%CPU-with-jobs")
	b.ReportMetric(100*without.Seconds()/b.Elapsed().Seconds(), "%CPU-without")
}

// TestTenThousandRuns kills the DC while it runs the service: first without jobs, then amid submitted runs.
func TestTenThousandRuns(t *testing.T) {
	onlyInAFullRun(t)
	const total, kills = 10_000, 3
	c := newCluster(t, 3)
	c.configure("", group(), "job \"work\" {\n command = \"echo\"\n limit = 12\n}")
	var quiet, busy []time.Duration
	for range kills {
		quiet = append(quiet, c.crashDC(c.serviceOnDC()))
	}
	c.serviceOnDC()
	var clients sync.WaitGroup
	began := time.Now()
	for first := range 4 {
		clients.Go(func() {
			for n := first; n < total; n += 4 {
				c.askAny(func(ctx context.Context, client *api.Client) error {
					_, err := client.AskRun(ctx, "work", apitypes.RunRequest{Key: strconv.Itoa(n), Arguments: []string{strconv.Itoa(n)}})
					return err
				})
			}
		})
	}
	for range kills {
		busy = append(busy, c.crashDC(c.serviceOnDC()))
	}
	clients.Wait()
	for tick := time.Tick(5 * time.Second); ; <-tick {
		if j := c.await("a status", time.Minute, c.settled).Jobs[0]; j.Waiting+j.Active == 0 {
			break
		}
	}
	var all *apitypes.JobDetails
	c.askAny(func(ctx context.Context, client *api.Client) (err error) {
		all, err = client.Job(ctx, "work", 2*total)
		return err
	})
	keys, again := map[string]bool{}, 0
	for _, r := range all.Runs {
		if again += len(r.Attempts) - 1; r.State != "ok" || keys[r.Key] {
			t.Errorf("a run has failed, or its key has another: %+v", r)
		}
		keys[r.Key] = true
	}
	if t.Logf("%d runs have one record each after %v; %d attempts were lost and made again", len(keys), time.Since(began).Round(time.Second), again); len(keys) != total {
		t.Errorf("%d were submitted", total)
	}
	c.compareOutages(quiet, busy)
}
