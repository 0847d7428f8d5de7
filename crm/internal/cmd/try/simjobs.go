package try

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/sim"
)

// simBatch is how many seeds a process runs before it reports: some seconds' work.
const simBatch = 50

// spreadSeeds runs seeds in several processes: a simulated cluster replaces its
// process's source of chance, so there is one at a time in each. tell hears of
// every batch.
func spreadSeeds(ctx context.Context, o sim.Options, seeds uint64, jobs int, tell func(simSummary)) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program, to run it %d times: %w", jobs, err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	batches := make(chan sim.Options)
	var mu sync.Mutex // guards tell and err
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			for b := range batches {
				s, failed := simProcess(ctx, self, b, min(simBatch, o.Seed+seeds-b.Seed))
				mu.Lock()
				if failed != nil && err == nil {
					err = failed
					stop()
				}
				tell(s)
				mu.Unlock()
			}
		})
	}
	next := o
	for ; next.Seed < o.Seed+seeds && ctx.Err() == nil; next.Seed += simBatch {
		select {
		case batches <- next:
		case <-ctx.Done():
		}
	}
	close(batches)
	workers.Wait()
	return err
}

// simProcess runs one batch. What it says of failed seeds is in its summary.
func simProcess(ctx context.Context, self string, o sim.Options, seeds uint64) (simSummary, error) {
	var s simSummary
	var out, complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, self, "sim", "--jobs=1", "-o", "json", "--start", strconv.FormatUint(o.Seed, 10),
		"--seeds", strconv.FormatUint(seeds, 10), "--nodes", strconv.Itoa(o.Nodes), "--duration", o.Duration.String(), "--watchdogs="+strconv.FormatBool(o.Watchdogs),
		"--witness="+strconv.FormatBool(o.Witness), "--disks="+strconv.FormatBool(o.Disks))
	cmd.Stdout, cmd.Stderr = &out, &complaint
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // it still says what it has done
	cmd.WaitDelay = 5 * time.Second
	failed := cmd.Run()
	if err := json.Unmarshal(out.Bytes(), &s); err != nil && ctx.Err() == nil {
		return s, fmt.Errorf("seeds from %d on: %v: %s", o.Seed, failed, bytes.TrimSpace(complaint.Bytes()))
	}
	return s, nil
}
