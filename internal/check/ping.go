package check

import (
	"context"
	"errors"

	"github.com/holdfast-ha/holdfast/internal/echo"
)

// askPing asks the machine, and no service on it.
func askPing(ctx context.Context, t Target) (string, error) {
	err := echo.Ask(ctx, t.Host)
	if errors.Is(err, echo.ErrNoSocket) {
		return "", unable{err}
	}
	return "answered", err
}
