package process_test

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// Go ends a program at 10,000 threads, so none may wait for a process.
func TestNoThreadWaitsForAProcess(t *testing.T) {
	const processes = 3
	r := newRunner(t)
	results := make([]agents.Result, processes)
	var starts sync.WaitGroup
	for i := range processes {
		req := request(fmt.Sprint("p", i), agents.Start, fmt.Sprint("sleep ", 3000+i, ".7"))
		t.Cleanup(func() { r.do(req, agents.Stop, "ok") })
		starts.Go(func() { results[i] = r.Run(t.Context(), req) })
	}
	starts.Wait()
	for _, res := range results {
		if res.Code != agents.OK {
			t.Fatal(res)
		}
	}
	threads, err := os.ReadDir("/proc/self/task")
	if err != nil {
		t.Fatal(err)
	}
	for _, thread := range threads {
		// The kernel names the function in which a thread sleeps.
		if in, _ := os.ReadFile("/proc/self/task/" + thread.Name() + "/wchan"); string(in) == "do_wait" {
			t.Errorf("thread %s waits for a child", thread.Name())
		}
	}
}
