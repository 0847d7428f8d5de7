package cli

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// interruptingInput is a terminal at which somebody presses Ctrl-C, and types nothing.
type interruptingInput struct {
	interrupt func()
	over      <-chan struct{}
}

func (in interruptingInput) Read([]byte) (int, error) {
	in.interrupt()
	<-in.over
	return 0, io.ErrClosedPipe
}

func TestTheFirstInterruptEndsWhatChangesNothing(t *testing.T) {
	for _, line := range []string{"import -", "validate --alone -", "export -", "fmt -", "simulate --cib -"} {
		ctx, interrupt := context.WithCancel(t.Context())
		var said strings.Builder
		app := console.NewApp(interruptingInput{interrupt, t.Context().Done()}, io.Discard, &said)
		if code := runLine(ctx, app, strings.Fields(line)); code != exit.Failure || !strings.Contains(said.String(), "interrupted") {
			t.Errorf("%s: exit code %d: %s", line, code, said.String())
		}
	}
}

func TestHarmlessCommandsExist(t *testing.T) {
	root := newRoot(console.NewApp(strings.NewReader(""), io.Discard, io.Discard))
	for _, name := range harmlessCommands {
		if _, rest, err := root.Find(strings.Fields(name)); err != nil || len(rest) > 0 {
			t.Errorf("%s: %v, %v", name, err, rest)
		}
	}
}
