package heuristics

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/echo"
)

// reach pings all addresses at once and returns when enough have answered, or
// when that can not happen any more.
func reach(ctx context.Context, targets []string, needed int, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	answers := make(chan error, len(targets))
	var pings sync.WaitGroup
	defer pings.Wait()
	defer cancel()
	for _, target := range targets {
		pings.Go(func() { answers <- ping(ctx, target) })
	}
	var silent []string
	reached := 0
	for range targets {
		if err := <-answers; err != nil {
			silent = append(silent, err.Error())
		} else {
			reached++
		}
		if reached >= needed {
			return nil
		}
	}
	return fmt.Errorf("this node reaches only %d of %d addresses, but must reach %d: %s", reached, len(targets), needed, strings.Join(silent, "; "))
}

func ping(ctx context.Context, target string) error {
	switch err := echo.Ask(ctx, target); {
	case err == nil:
		return nil
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("%s has no address", target)
	case errors.Is(err, echo.ErrSilent):
		return fmt.Errorf("%s does not answer", target)
	default:
		return fmt.Errorf("%s: %w", target, err)
	}
}
