package remoteexec

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// RunLine runs a line of the configuration on this node as "crm run" would, with $path set. It returns the end of the output.
func RunLine(ctx context.Context, node, stateDir, line, path string, limit time.Duration, wrapper ...string) (string, error) {
	const kept = 4096
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var mu sync.Mutex
	var said []byte
	run := &Run{Command: slices.Concat(wrapper, []string{"/bin/sh", "-c", "path=$1; shift; " + line, "sh", path})}
	out := run.do(ctx, NewHost(node, stateDir, hclog.NewNullLogger()), nil, func(p Progress) {
		mu.Lock()
		defer mu.Unlock()
		said = append(append(said, p.Stdout...), p.Stderr...)
		said = said[max(len(said)-kept, 0):]
	})
	switch {
	case out.Result == OK:
		return string(said), nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return string(said), fmt.Errorf("did not finish within %v", limit)
	}
	return string(said) + out.Why, fmt.Errorf("exit %d", out.Code)
}
