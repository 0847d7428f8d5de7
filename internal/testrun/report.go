package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// event is a line of 'go test -json'. Without a test it is about the package.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64 // seconds
}

// slow is the number of seconds from which a test that passes is named.
const slow = 20

// run is what has happened so far.
type run struct {
	out      io.Writer
	packages map[string]map[string]*test // those that have not ended; the test "" is the package itself
	counts   map[string]int              // of the tests that have ended, by action
	skips    map[string][]string         // the skipped tests, by reason
	failures []string
}

type test struct {
	output strings.Builder
	paused bool
}

// report prints a line for each package and slow test, the output of what fails, and at each tick what is running.
func report(from io.Reader, ticks <-chan time.Time, out io.Writer) error {
	r := &run{out: out, packages: map[string]map[string]*test{}, counts: map[string]int{}, skips: map[string][]string{}}
	events, ended := make(chan event), make(chan error)
	go func() {
		for lines := json.NewDecoder(from); ; {
			var e event
			if err := lines.Decode(&e); err != nil {
				_, _ = io.Copy(io.Discard, from) // 'go test' must not wait for a reader
				ended <- err
				return
			}
			events <- e
		}
	}()
	for began := time.Now(); ; {
		select {
		case e := <-events:
			r.take(e)
		case <-ticks:
			fmt.Fprintf(out, "...  %v, %d passed; %s\n", time.Since(began).Round(time.Second), r.counts["pass"], r.running())
		case err := <-ended:
			r.printSkips()
			for _, name := range r.failures {
				fmt.Fprintln(out, "failed:", name)
			}
			fmt.Fprintf(out, "%d passed, %d failed, %d skipped\n", r.counts["pass"], len(r.failures), r.counts["skip"])
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
	}
}

func (r *run) take(e event) {
	if e.Package == "" { // the compiler's messages
		fmt.Fprint(r.out, e.Output)
		return
	}
	if r.packages[e.Package] == nil {
		r.packages[e.Package] = map[string]*test{}
	}
	tests := r.packages[e.Package]
	if strings.HasPrefix(e.Output, cpuTime) {
		e.Test = ""
	}
	t := cmp.Or(tests[e.Test], &test{})
	tests[e.Test] = t
	switch e.Action {
	case "output":
		t.output.WriteString(e.Output)
	case "pause", "cont":
		t.paused = e.Action == "pause"
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e, t)
		}
	}
}

func (r *run) endTest(e event, t *test) {
	delete(r.packages[e.Package], e.Test)
	r.counts[e.Action]++
	if name := short(e.Package) + " " + e.Test; e.Action == "fail" {
		r.failures = append(r.failures, name+lastMessages(t.output.String()))
		fmt.Fprintf(r.out, "%sFAIL %s\n", &t.output, name)
	} else if e.Action == "skip" {
		reason := skipReason(t.output.String())
		r.skips[reason] = append(r.skips[reason], name)
	} else if e.Elapsed >= slow && !strings.Contains(e.Test, "/") {
		fmt.Fprintf(r.out, "slow %s: %.0fs\n", name, e.Elapsed)
	}
}

// message matches the first line of a message that a test has logged.
var message = regexp.MustCompile(`\n +\w+\.go:\d+: (.{0,300})`)

// skipReason returns the message that a skipped test gave to Skip. A script logs its transcript after that message.
func skipReason(output string) string {
	for _, m := range slices.Backward(message.FindAllStringSubmatch("\n"+output, -1)) {
		if !strings.Contains(m[0], " testscript.") {
			return strings.TrimPrefix(m[1], "left out: ")
		}
	}
	return "no reason given"
}

func (r *run) printSkips() {
	for _, reason := range slices.Sorted(maps.Keys(r.skips)) {
		names := r.skips[reason]
		example := slices.Min(names)
		if len(names) > 1 {
			example += ", ..."
		}
		fmt.Fprintf(r.out, "skipped %3d: %s (%s)\n", len(names), reason, example)
	}
}

// lastMessages returns the first lines of a test's last messages, each behind a line break. The summary repeats
// them, since the cause of a failure may stand far above, before the journals of several hosts.
func lastMessages(output string) string {
	lines := message.FindAllString("\n"+output, -1)
	return strings.Join(lines[max(len(lines)-12, 0):], "")
}

func (r *run) endPackage(e event) {
	tests := r.packages[e.Package]
	delete(r.packages, e.Package)
	switch e.Action {
	case "pass":
		_, rest, _ := strings.Cut(tests[""].output.String(), cpuTime)
		took, _, _ := strings.Cut(rest, "\n")
		fmt.Fprintf(r.out, "ok  \t%s\t%.1fs\t(%s%s)\n", e.Package, e.Elapsed, cpuTime, took)
	case "fail":
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(tests))) { // those that were cut off, and last the package
			if !tests[name].paused {
				fmt.Fprint(r.out, &tests[name].output)
			}
		}
		if !slices.ContainsFunc(r.failures, func(f string) bool { return strings.HasPrefix(f, short(e.Package)+" ") }) {
			r.failures = append(r.failures, short(e.Package))
		}
	}
}

// running names the tests that are under way, without their subtests.
func (r *run) running() string {
	var all []string
	for _, pkg := range slices.Sorted(maps.Keys(r.packages)) {
		names := []string{short(pkg)}
		for _, name := range slices.Sorted(maps.Keys(r.packages[pkg])) {
			if name != "" && !strings.Contains(name, "/") && !r.packages[pkg][name].paused {
				names = append(names, name)
			}
		}
		if len(names) > 1 {
			all = append(all, strings.Join(names, " "))
		}
	}
	return cmp.Or(strings.Join(all, "; "), "compiling")
}

func short(pkg string) string { return strings.TrimPrefix(pkg, "github.com/holdfast-ha/holdfast/") }
