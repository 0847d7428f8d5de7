package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/google/renameio/v2"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// A machine that has left a cluster must join to return to it. Creating a new cluster of the
// same name instead gives two clusters that do not know each other and mount the same disks. So
// a machine records the cluster that it leaves, and [StillThere] checks whether that still
// exists.

// formerCluster is what is kept of a cluster that this machine has left.
type formerCluster struct {
	Name  string       `json:"name"`
	Nodes []formerNode `json:"nodes"`
}

type formerNode struct {
	Name      string   `json:"name"`
	Addresses []string `json:"addresses"`
}

func formerFile(stateDir string) string { return filepath.Join(stateDir, "left.json") }

// rememberFormer saves the names and addresses of the remaining members.
func rememberFormer(stateDir string, v core.View) error {
	f := formerCluster{Name: v.ClusterName}
	for _, m := range v.Members {
		if m.Name != v.SelfName {
			f.Nodes = append(f.Nodes, formerNode{m.Name, m.Addresses})
		}
	}
	if len(f.Nodes) == 0 {
		return forgetFormer(stateDir)
	}
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return renameio.WriteFile(formerFile(stateDir), data, 0o600)
}

func forgetFormer(stateDir string) error {
	if err := os.Remove(formerFile(stateDir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// StillThere names a node, and its address, of the cluster of that name which this machine has left, if
// one answers. Both are empty where there is none.
func StillThere(ctx context.Context, stateDir, cluster string) (node, address string) {
	data, err := os.ReadFile(formerFile(stateDir))
	var f formerCluster
	if err != nil || json.Unmarshal(data, &f) != nil || f.Name != cluster {
		return "", ""
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var mu sync.Mutex
	var asked sync.WaitGroup
	var found []string
	for _, n := range f.Nodes {
		for _, at := range n.Addresses {
			asked.Go(func() {
				conn, err := new(net.Dialer).DialContext(ctx, "tcp", at)
				if err != nil {
					return
				}
				conn.Close()
				mu.Lock()
				defer mu.Unlock()
				found = append(found, fmt.Sprintf("%s %s", n.Name, at))
			})
		}
	}
	asked.Wait()
	if len(found) == 0 {
		return "", ""
	}
	_, _ = fmt.Sscan(slices.Min(found), &node, &address)
	return node, address
}
