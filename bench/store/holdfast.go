package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/holdfast-ha/holdfast/bench/internal/loopback"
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
	var addresses []string
	for i := range members {
		c.clientAddresses()[i] = memberAddress(i, ports[members+protocol])
		addresses = append(addresses, memberAddress(i, ports[i]))
	}
	daemons := loopback.Cluster{CRM: c.program, Dir: c.dir, Addresses: addresses}
	err = daemons.Form(ctx, members)
	c.servers = daemons.Daemons // also after an error, so that close kills them
	if err != nil {
		return "", err
	}
	file, text := filepath.Join(c.dir, "store.hcl"), fmt.Sprintf(holdfastConfig, ports[members], ports[members+1])
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return "", err
	}
	if _, err := daemons.Run(ctx, 0, "apply", file, "-y"); err != nil {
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
