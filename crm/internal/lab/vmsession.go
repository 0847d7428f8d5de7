package lab

import (
	"context"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/internal/lab/guest"
)

// runInVM runs the session through the agent of a virtual machine.
func (s *Session) runInVM(ctx context.Context, agent guest.Client) (int, error) {
	local := s.command()
	cmd := guest.Command{Args: local.Args, Env: local.Env}
	if !s.Terminal {
		return agent.Run(ctx, cmd, guest.Streams{In: s.In, Out: s.Out, Err: s.Err})
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	terminal := s.In.(*os.File)
	cmd.Terminal = sizeOf(terminal)
	keys, typed := io.Pipe()
	sizes := make(chan *unix.Winsize)
	detach, err := attachTerminal(terminal, typed, func() {
		select {
		case sizes <- sizeOf(terminal):
		case <-ctx.Done():
		}
	})
	if err != nil {
		return 0, err
	}
	defer detach()
	defer keys.Close()
	return agent.Run(ctx, cmd, guest.Streams{In: keys, Out: s.Out, Sizes: sizes})
}
