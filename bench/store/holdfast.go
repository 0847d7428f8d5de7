package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

const holdfastConfig = `
options { fencing-enabled = false }
coordination {
  etcd {
    port  = %s
    allow = ["127.0.0.0/8"]
  }
  zookeeper { port = %s }
}
`

// memberAddress gives each member its own loopback address, because all members use the same client ports.
func memberAddress(member int, port string) string {
	return fmt.Sprintf("127.0.0.%d:%s", member+1, port)
}

// startHoldfast returns the leader's address for one of the two protocols.
func (c *cluster) startHoldfast(ctx context.Context, protocol int) (leader string, err error) {
	ports := lists.Map(c.addresses, func(a string) string { return a[strings.LastIndex(a, ":")+1:] })
	c.name = "Holdfast"
	file, socket := filepath.Join(c.dir, "store.hcl"), "--socket="+filepath.Join(c.dir, "r0", "crm.sock")
	text := fmt.Sprintf(holdfastConfig, ports[members], ports[members+1])
	var out []byte
	err = os.WriteFile(file, []byte(text), 0o600)
	crm := func(args ...string) error { // does nothing after an error
		if err != nil {
			return err
		}
		var failed error
		if out, failed = exec.CommandContext(ctx, c.program, args...).Output(); failed != nil {
			return fmt.Errorf("crm %s: %w", strings.Join(args[:2], " "), failed)
		}
		return nil
	}
	for i := range members {
		c.clientAddresses()[i] = memberAddress(i, ports[members+protocol])
		name, run := fmt.Sprint("n", i), filepath.Join(c.dir, fmt.Sprint("r", i))
		state, how := "--state-dir="+filepath.Join(c.dir, name), []string{"cluster", "init", "bench"}
		if i > 0 {
			err = crm("cluster", "token", socket)
			how = []string{"cluster", "join", strings.TrimSpace(string(out))}
		}
		if err = crm(append(how, state, "--name="+name, "--address="+memberAddress(i, ports[i]))...); err != nil {
			return "", err
		}
		if err = c.serve(c.program, "agent", state, "--run-dir="+run, "--socket="+filepath.Join(run, "crm.sock")); err == nil && i == 0 {
			err = until(ctx, func() error { return crm("apply", file, "-y", socket) })
		}
	}
	if err != nil {
		return "", err
	}
	asker, err := clientv3.New(clientv3.Config{Endpoints: []string{memberAddress(0, ports[members])}, Logger: zap.NewNop()})
	if err != nil {
		return "", err
	}
	defer asker.Close()
	err = until(ctx, func() error {
		list, err := asker.MemberList(ctx)
		if err == nil && (len(list.Members) < members || slices.ContainsFunc(list.Members, (*pb.Member).GetIsLearner)) {
			return errors.New("not all members vote")
		}
		for i := 0; i < members && err == nil; i++ {
			var s *clientv3.StatusResponse
			if s, err = asker.Status(ctx, memberAddress(i, ports[members])); err == nil && s.Leader == s.Header.MemberId {
				leader = c.clientAddresses()[i]
			}
		}
		return err
	})
	return leader, err
}
