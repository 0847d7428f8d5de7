package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"
)

// cost is what a command needed: the median of its runs.
type cost struct {
	CPU     float64 `json:"cpu_seconds"` // user and system
	PeakMiB float64 `json:"peak_mib"`
	Limited bool    `json:"limited,omitempty"` // it needs more than this: it was stopped
}

// row is everything about one cluster.
type row struct {
	cluster
	Ours      cost     `json:"ours"`
	Reference *cost    `json:"reference,omitempty"`
	Decide    decision `json:"decide"`
}

// bench runs the commands side by side on the same files.
type bench struct {
	crm, reference string // reference is "" if there is none
	runs           int
	limit          time.Duration // of CPU time, for one run of the reference
	dir            string
}

func (b *bench) measure(ctx context.Context, c cluster) (row, error) {
	r := row{cluster: c}
	path := b.dir + "/cib.xml"
	f, err := os.Create(path)
	if err != nil {
		return r, err
	}
	defer os.Remove(path)
	if err := errors.Join(c.write(f), f.Close()); err != nil {
		return r, err
	}
	if r.Ours, err = b.median(ctx, b.runs, 0, b.crm, "simulate", "--cib", path, "--format", "json", "--now", now.Format(time.RFC3339)); err != nil {
		return r, err
	}
	if b.reference != "" {
		cost, err := b.median(ctx, b.runs, b.limit, b.reference, "-R", "-x", path)
		if err != nil {
			return r, err
		}
		r.Reference = &cost
	}
	self, err := os.Executable()
	if err != nil {
		return r, err
	}
	out, err := exec.CommandContext(ctx, self, "-decide", path).Output()
	if ctx.Err() != nil {
		return r, ctx.Err()
	} else if err != nil {
		return r, fmt.Errorf("measuring policy.Decide: %w", err)
	}
	return r, json.Unmarshal(out, &r.Decide)
}

// median runs a command several times, but a slow one once.
func (b *bench) median(ctx context.Context, runs int, limit time.Duration, command ...string) (cost, error) {
	var all []cost
	for len(all) < runs {
		c, err := once(ctx, limit, command)
		if err != nil {
			return c, err
		}
		if all = append(all, c); c.CPU > 2 {
			break
		}
	}
	slices.SortFunc(all, func(x, y cost) int { return int(1e6 * (x.CPU - y.CPU)) })
	return all[len(all)/2], nil
}

// once runs a command. The kernel counts a child's peak memory from that of the
// process that forked it, so this program stays small.
func once(ctx context.Context, limit time.Duration, command []string) (cost, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=C")
	if err := cmd.Start(); err != nil {
		return cost{}, err
	}
	if limit > 0 {
		seconds := uint64(limit.Seconds())
		// If it has ended already, it needs no limit.
		_ = unix.Prlimit(cmd.Process.Pid, unix.RLIMIT_CPU, &unix.Rlimit{Cur: seconds, Max: seconds + 1}, nil)
	}
	err := cmd.Wait()
	if ctx.Err() != nil {
		return cost{}, ctx.Err()
	}
	state := cmd.ProcessState
	usage := state.SysUsage().(*syscall.Rusage)
	c := cost{CPU: (state.UserTime() + state.SystemTime()).Seconds(), PeakMiB: float64(usage.Maxrss) / 1024}
	if status := state.Sys().(syscall.WaitStatus); limit > 0 && status.Signaled() && c.CPU > limit.Seconds()*0.9 {
		c.Limited = true
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w: %s", strings.Join(command, " "), err, strings.TrimSpace(stderr.String()))
	}
	return c, nil
}

func printRows(out io.Writer, rows []row, format string) error {
	if format == "json" {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(rows)
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "shape\tstate\tnodes x resources\tCPU s\treference\tratio\tDecide ms\tratio\tallocations\tMiB\treference\tratio\t")
	for _, r := range rows {
		cpu, ratio, decide, peak, memory := "-", "-", "-", "-", "-"
		if ref := r.Reference; ref != nil {
			more := ""
			if ref.Limited {
				more = ">"
			}
			cpu = fmt.Sprintf("%s%.2f", more, ref.CPU)
			ratio = times(more, ref.CPU, r.Ours.CPU)
			decide = times(more, ref.CPU*1000, r.Decide.Milliseconds)
			peak = fmt.Sprintf("%s%.0f", more, ref.PeakMiB)
			memory = times(more, ref.PeakMiB, r.Ours.PeakMiB)
		}
		fmt.Fprintf(w, "%s\t%s\t%d x %d\t%.2f\t%s\t%s\t%.1f\t%s\t%d\t%.0f\t%s\t%s\t\n", r.Shape, r.State, r.Nodes, r.Resources,
			r.Ours.CPU, cpu, ratio, r.Decide.Milliseconds, decide, r.Decide.Allocations, r.Ours.PeakMiB, peak, memory)
	}
	printGrowth(w, rows)
	return w.Flush()
}

func times(more string, reference, ours float64) string {
	if ours <= 0 {
		return "-"
	}
	if reference/ours < 10 {
		return fmt.Sprintf("%s%.1f", more, reference/ours)
	}
	return fmt.Sprintf("%s%.0f", more, reference/ours)
}

// printGrowth compares clusters that differ in the number of resources alone.
func printGrowth(w io.Writer, rows []row) {
	title := "\ngrowth\tstate\tnodes\tresources\tCPU\treference\tDecide\t\n"
	for i := 1; i < len(rows); i++ {
		small, big := rows[i-1], rows[i]
		if small.Shape != big.Shape || small.State != big.State || small.Nodes != big.Nodes || small.Resources >= big.Resources {
			continue
		}
		reference := "-"
		if small.Reference != nil && !small.Reference.Limited {
			more := ""
			if big.Reference.Limited {
				more = ">"
			}
			reference = times(more, big.Reference.CPU, small.Reference.CPU)
		}
		fmt.Fprintf(w, "%s%s\t%s\t%d\t%d to %d\t%s\t%s\t%s\t\n", title, big.Shape, big.State, big.Nodes, small.Resources, big.Resources,
			times("", big.Ours.CPU, small.Ours.CPU), reference, times("", big.Decide.Milliseconds, small.Decide.Milliseconds))
		title = ""
	}
}
