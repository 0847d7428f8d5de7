// Package loopback runs a cluster of real daemons on this machine's loopback interface, for benchmarks.
package loopback

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
)

// Cluster is the daemons of one binary. Nodes are counted from 0, and named from n1.
type Cluster struct {
	CRM, Dir string
	// Isolated gives each daemon its own PID namespace and /proc, as on separate machines. It needs root.
	Isolated bool
	// Addresses, if set, has an address for each node. By default, free ones are chosen.
	Addresses []string
	Daemons   []*exec.Cmd
}

// Socket is the path of a node's API socket.
func (c *Cluster) Socket(node int) string { return c.path(node, "run/crm.sock") }

func (c *Cluster) path(node int, name string) string {
	return filepath.Join(c.Dir, fmt.Sprint("n", node+1), name)
}

// Command prepares a crm command on a node.
func (c *Cluster) Command(ctx context.Context, node int, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.CRM, args...)
	cmd.Env = []string{ // no setting of the Go runtime is passed on
		"PATH=" + os.Getenv("PATH"), "HOME=" + c.Dir,
		"HOLDFAST_STATE=" + c.path(node, "state"), "HOLDFAST_RUN=" + c.path(node, "run"), "HOLDFAST_SOCKET=" + c.Socket(node),
	}
	return cmd
}

// Run runs a crm command on a node and returns its output.
func (c *Cluster) Run(ctx context.Context, node int, args ...string) (string, error) {
	out, err := c.Command(ctx, node, args...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%s %s on n%d: %w: %s%s", c.CRM, strings.Join(args[:min(2, len(args))], " "), node+1, err, out, failed.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// Form creates the cluster and joins its nodes one after the other.
func (c *Cluster) Form(ctx context.Context, nodes int) error {
	numbers := map[string]int{}
	cluster := testcluster.Cluster{
		Name: "bench",
		Run: func(ctx context.Context, name string, argv ...string) (string, error) {
			return c.Run(ctx, numbers[name], argv[1:]...)
		},
		Start: func(ctx context.Context, name string) error { return c.start(ctx, numbers[name]) },
	}
	for node := range nodes {
		address, err := c.address(node)
		if err != nil {
			return err
		}
		name := fmt.Sprint("n", node+1)
		numbers[name] = node
		cluster.Nodes = append(cluster.Nodes, testcluster.Node{Name: name, Addresses: []string{address}})
	}
	return cluster.Form(ctx)
}

// start returns when the daemon takes part in the cluster.
func (c *Cluster) start(ctx context.Context, node int) error {
	log, err := os.Create(c.path(node, "log"))
	if err != nil {
		return err
	}
	defer log.Close()
	daemon := c.Command(ctx, node, "agent")
	daemon.Stderr = log
	if c.Isolated {
		daemon.Path, daemon.Args = "/bin/sh", []string{"sh", "-c", `mount -t proc proc /proc && exec "$0" agent`, c.CRM}
		daemon.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS}
	}
	if err := daemon.Start(); err != nil {
		return err
	}
	c.Daemons = append(c.Daemons, daemon)
	return c.Await(ctx, node, "seen by")
}

// Await waits until a node's 'crm cluster status' contains a text.
func (c *Cluster) Await(ctx context.Context, node int, text string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for {
		out, err := c.Run(ctx, node, "cluster", "status")
		if strings.Contains(out, text) {
			return nil
		}
		if sleep.For(ctx, 200*time.Millisecond) != nil {
			return errors.Join(fmt.Errorf("n%d of %s does not report %q: %s", node+1, c.CRM, text, out), err)
		}
	}
}

// Kill kills the daemons. If they are isolated, this also kills the processes that they started.
func (c *Cluster) Kill() {
	for _, d := range c.Daemons {
		_ = d.Process.Kill() // it may have exited
	}
	for _, d := range c.Daemons {
		_ = d.Wait()
	}
}

// address uses a separate IP address for each node, so that no other node's connection takes the port.
func (c *Cluster) address(node int) (string, error) {
	if c.Addresses != nil {
		return c.Addresses[node], nil
	}
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.%d.%d:0", 1+node/250, 1+node%250))
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}
