// Measurements runs the benchmarks of docs/measurements.md one after the other, and replaces the page's tables with their output.
//
// Each section of the page has a region between the comments "begin NAME" and "end NAME". If a benchmark fails, its region
// stays as it is. "make measurements" builds the binaries and runs this program in the repository's root; see bench/README.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// section is a region of the page, and the benchmark under bench/ that prints its tables.
type section struct {
	name, benchmark string
	rounds          int
}

var sections = []section{
	{"address", "address -planned 0 -setups keepalived,holdfast,holdfast-slow,holdfast-pair,holdfast-pair-plain", 3},
	{"postgresql", "failover -setups holdfast,pacemaker,patroni", 3},
	{"redis", "failover -setups redis", 3},
	{"store", "store -etcd bin/etcd", 5},
	{"balancer", "balance", 5},
}

type options struct {
	page, only string
	rounds     int
	allowBusy  bool
}

func main() {
	var o options
	flag.StringVar(&o.page, "page", "docs/measurements.md", "the page to rewrite")
	flag.StringVar(&o.only, "section", "", "run only this section")
	flag.IntVar(&o.rounds, "rounds", 0, "number of rounds; 0: each section's own number")
	flag.BoolVar(&o.allowBusy, "busy", false, "run even if the machine is busy, and say so on the page")
	flag.Parse()
	if err := o.run(); err != nil {
		fmt.Fprintln(os.Stderr, "measurements:", err)
		os.Exit(1)
	}
}

func (o options) run() error {
	chosen := lists.Filter(sections, func(s section) bool { return o.only == "" || o.only == s.name })
	if len(chosen) == 0 {
		names := lists.Map(sections, func(s section) string { return s.name })
		return fmt.Errorf("unknown section %q: use one of %s", o.only, strings.Join(names, ", "))
	}
	conditions, err := describeConditions(o.allowBusy)
	if err != nil {
		return err
	}
	var failed []error
	for _, s := range chosen {
		if o.rounds > 0 {
			s.rounds = o.rounds
		}
		began := time.Now()
		if err := s.update(o.page, conditions, runBenchmark); err != nil {
			failed = append(failed, fmt.Errorf("section %s failed and is unchanged in %s: %w", s.name, o.page, err))
		}
		fmt.Fprintf(os.Stderr, "section %s took %v\n", s.name, time.Since(began).Round(time.Second))
	}
	return errors.Join(failed...)
}

// update runs the section's benchmark, and writes its output into the page.
func (s section) update(page, conditions string, run func(command string) ([]byte, error)) error {
	if _, _, err := s.surroundings(page); err != nil {
		return err
	}
	command := fmt.Sprintf("go run ./bench/%s -rounds %d", s.benchmark, s.rounds)
	tables, err := run(command)
	if err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}
	before, after, err := s.surroundings(page) // the page may have been edited meanwhile
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s\n\n%s\n\nCommand: `%s`.\n%s\n\n%s", before, strings.TrimSpace(string(tables)), command, conditions, after)
	return os.WriteFile(page, []byte(text), 0o644)
}

// surroundings returns the page's text before and after the section's region, including the two comments.
func (s section) surroundings(page string) (before, after string, err error) {
	text, err := os.ReadFile(page)
	if err != nil {
		return "", "", err
	}
	begin, end := "<!-- begin "+s.name+" -->", "<!-- end "+s.name+" -->"
	before, rest, _ := strings.Cut(string(text), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		return "", "", fmt.Errorf("the page has no region from %s to %s", begin, end)
	}
	return before + begin, end + after, nil
}

// runBenchmark does not pass on settings of the Go runtime, which would change the servers' speed and memory.
func runBenchmark(command string) ([]byte, error) {
	fmt.Fprintln(os.Stderr, command)
	words := strings.Fields(command)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Stderr = os.Stderr
	cmd.Env = slices.DeleteFunc(os.Environ(), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return slices.Contains([]string{"GOGC", "GOMEMLIMIT", "GOMAXPROCS", "GODEBUG"}, name)
	})
	tables, err := cmd.Output()
	fmt.Printf("%s", tables)
	return tables, err
}
