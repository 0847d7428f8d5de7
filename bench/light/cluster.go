package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const nodes = 3

// cluster is the daemons of one program.
type cluster struct {
	crm, dir string
	daemons  []*exec.Cmd
}

// command is one of the program on a node, which is counted from 0.
func (c *cluster) command(ctx context.Context, node int, args ...string) *exec.Cmd {
	dir := filepath.Join(c.dir, fmt.Sprint(node))
	cmd := exec.CommandContext(ctx, c.crm, args...)
	cmd.Env = []string{ // no setting of the Go runtime is passed on
		"PATH=" + os.Getenv("PATH"), "HOME=" + c.dir,
		"HOLDFAST_STATE=" + dir + "/state", "HOLDFAST_RUN=" + dir + "/run", "HOLDFAST_SOCKET=" + dir + "/run/crm.sock",
	}
	return cmd
}

func (c *cluster) run(ctx context.Context, node int, args ...string) (string, error) {
	out, err := c.command(ctx, node, args...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s: %s", c.crm, strings.Join(args[:2], " "), failed.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// form starts the daemons, and waits until all of them vote.
func (c *cluster) form(ctx context.Context) error {
	for node := range nodes {
		address, err := freeAddress()
		if err != nil {
			return err
		}
		args := []string{"cluster", "init", "bench"}
		if node > 0 {
			token, err := c.run(ctx, 0, "cluster", "token")
			if err != nil {
				return err
			}
			args = []string{"cluster", "join", token}
		}
		if _, err := c.run(ctx, node, append(args, "--name", fmt.Sprint("n", node+1), "--address", address)...); err != nil {
			return err
		}
		daemon := c.command(ctx, node, "agent")
		if err := daemon.Start(); err != nil {
			return err
		}
		c.daemons = append(c.daemons, daemon)
		if err := c.await(ctx, node, "seen by"); err != nil {
			return err
		}
	}
	return c.await(ctx, 0, fmt.Sprint(nodes, " voters"))
}

// await waits until a node's 'crm cluster status' has a text.
func (c *cluster) await(ctx context.Context, node int, text string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		out, err := c.run(ctx, node, "cluster", "status")
		if strings.Contains(out, text) {
			return nil
		}
		if pause(ctx, 200*time.Millisecond) != nil {
			return errors.Join(fmt.Errorf("n%d of %s does not report %q: %s", node+1, c.crm, text, out), err)
		}
	}
}

// end kills the daemons. They run nothing that would have to be stopped.
func (c *cluster) end() {
	for _, d := range c.daemons {
		_ = d.Process.Kill() // it may have ended
		_ = d.Wait()
	}
}

func freeAddress() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}
