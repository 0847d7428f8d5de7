package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/diskcopy"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// setups are the managers with their own settings, and with quicker ones.
var setups = []setup{
	{"holdfast", "Holdfast", "defaults", holdfast{"2s"}, postgres{}},
	{"holdfast-fast", "Holdfast", "failure-timeout 200 ms", holdfast{"200ms"}, postgres{}},
	{"pacemaker", "Pacemaker, PAF", "token 3 s (default)", pacemaker{3000}, postgres{}},
	{"pacemaker-fast", "Pacemaker, PAF", "token 1 s", pacemaker{1000}, postgres{}},
	{"patroni", "Patroni", "ttl 30, loop_wait 10 (default)", patroni{30, 10, 10}, postgres{}},
	{"patroni-fast", "Patroni", "ttl 20, loop_wait 1 (minimum)", patroni{20, 1, 3}, postgres{}},
	{"redis", "Holdfast, Redis", "defaults", holdfast{"2s"}, redis{}},
	{"sentinel", "Sentinel", "down-after-milliseconds 2000", sentinel{}, redis{}},
	{"mysql", "Holdfast, MySQL", "defaults", holdfast{"2s"}, mysql{}},
	{"group-replication", "Group Replication", "defaults", groupReplication{}, mysql{}},
}

// postgresPackages are needed by PostgreSQL and its managers. Each is listed with one of its programs.
var postgresPackages = []diskcopy.Package{
	{Name: "postgresql", Program: "/usr/bin/pg_ctlcluster"},
	{Name: "pacemaker", Program: "/usr/sbin/pacemakerd"},
	{Name: "pacemaker-cli-utils", Program: "/usr/sbin/crm_resource"},
	{Name: "corosync", Program: "/usr/sbin/corosync"},
	{Name: "resource-agents", Program: "/usr/lib/ocf/resource.d/heartbeat/pgsql"},
	{Name: "resource-agents-paf", Program: "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"},
	{Name: "etcd-server", Program: "/usr/bin/etcd"},
	{Name: "etcd-client", Program: "/usr/bin/etcdctl"},
	{Name: "patroni", Program: "/usr/bin/patroni"},
}

var redisPackages = []diskcopy.Package{
	{Name: "redis-sentinel", Program: "/usr/bin/redis-sentinel"},
	{Name: "redis-server", Program: "/usr/bin/redis-server"},
}

type options struct {
	crm, setups, output, place string
	rounds                     int
	limit                      time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.crm, "crm", "bin/crm", "the binary to measure")
	flag.StringVar(&o.setups, "setups", names(), "cluster managers and their settings, in the order in which they are measured")
	flag.IntVar(&o.rounds, "rounds", 5, "number of rounds for each manager")
	flag.DurationVar(&o.limit, "limit", 0, "do not start another round after this duration; 0: no limit")
	flag.StringVar(&o.output, "o", "text", "text or json")
	flag.StringVar(&o.place, "keep", "", "directory that caches the installed packages between runs (default: in memory)")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "failover:", err)
		os.Exit(1)
	}
}

func names() string {
	return strings.Join(lists.Map(setups, func(s setup) string { return s.name }), ",")
}

func run(ctx context.Context, o options) error {
	chosen, err := o.choose()
	if err != nil {
		return err
	}
	packages, versioned := requirements(chosen)
	if err := diskcopy.Prepare(ctx, o.place, o.crm, packages); err != nil {
		return err
	}
	var all []measurement
	var failed []error // turns that others go on after
	began := time.Now()
	for round := range o.rounds {
		for _, s := range chosen {
			if ctx.Err() != nil || o.limit > 0 && time.Since(began) > o.limit {
				break
			}
			err := s.turn(ctx, func(m measurement) {
				fmt.Fprintf(os.Stderr, "%s round %d, %s, %s: no row for %v; of %d confirmed rows %d are lost\n", time.Now().Format(time.TimeOnly),
					round+1, m.Setup, m.Event, m.Outage.Round(time.Millisecond), m.Confirmed, m.Lost)
				all = append(all, m)
			})
			if err != nil {
				err = fmt.Errorf("%s round %d, %s: %w", time.Now().Format(time.TimeOnly), round+1, s.name, err)
				fmt.Fprintln(os.Stderr, err)
				failed = append(failed, err)
			}
		}
	}
	if len(failed) > 0 {
		failed = append(failed, fmt.Errorf("%d rounds failed: their measurements are missing from the table", len(failed)))
	}
	failed = append(failed, report(os.Stdout, chosen, all, o.output))
	if o.output == "text" && len(versioned) > 0 {
		failed = append(failed, printVersions(versioned))
	}
	return errors.Join(failed...)
}

// requirements returns the Debian packages that the setups need, and the names of those whose versions are reported.
func requirements(chosen []setup) (packages []diskcopy.Package, versioned []string) {
	uses := func(db database) bool { return slices.ContainsFunc(chosen, func(s setup) bool { return s.db == db }) }
	if uses(postgres{}) {
		packages = append(packages, postgresPackages...)
		versioned = append(versioned, "postgresql-[0-9][0-9]", "pacemaker", "corosync", "resource-agents-paf", "patroni", "etcd-server")
	}
	if uses(redis{}) {
		packages = append(packages, redisPackages...)
		versioned = append(versioned, "redis-server")
	}
	return packages, versioned
}

func printVersions(packages []string) error {
	out, err := exec.Command("dpkg-query", append([]string{"--show", "--showformat=${Package} ${source:Upstream-Version}\n"}, packages...)...).Output()
	if err != nil {
		return fmt.Errorf("dpkg-query cannot report the versions: %w", err)
	}
	installed := lists.Filter(strings.Split(string(out), "\n"), func(line string) bool { return len(strings.Fields(line)) == 2 })
	_, err = fmt.Printf("Versions: %s.\n", strings.Join(installed, ", "))
	return err
}

// choose says which setups are wanted.
func (o options) choose() (chosen []setup, err error) {
	if o.output != "text" && o.output != "json" {
		return nil, fmt.Errorf("-o %s: specify text or json", o.output)
	}
	for name := range strings.SplitSeq(o.setups, ",") {
		i := slices.IndexFunc(setups, func(s setup) bool { return s.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown setup %q: use one of %s", name, names())
		}
		chosen = append(chosen, setups[i])
	}
	return chosen, nil
}
