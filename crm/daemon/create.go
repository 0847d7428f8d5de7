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

	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Place says where a new member's files go and where it can be reached.
type Place struct {
	StateDir  string
	Node      string
	Addresses []string // host:port, one per link
	Version   string
	Witness   bool // it shall run nothing
	Observer  bool // it shall never vote
}

func (p Place) membership() string { return MembershipDir(p.StateDir) }

// MembershipDir is where the log and snapshots of a member are.
func MembershipDir(stateDir string) string { return filepath.Join(stateDir, "membership") }

// InitCluster makes the files of a new cluster's first member. The daemon that
// is started on them leads at once.
func InitCluster(p Place, cluster string, now time.Time) error {
	if _, err := identity.Load(p.StateDir); !errors.Is(err, identity.ErrNone) {
		if err != nil {
			return err
		}
		return fmt.Errorf("%s: %w", p.StateDir, membership.ErrExists)
	}
	id, err := identity.Create(cluster, p.Node, now)
	if err != nil {
		return err
	}
	if err := setAside(p.StateDir); err != nil {
		return err
	}
	self := core.Peer{Name: p.Node, Addresses: p.Addresses, Key: id.LinkKey(), Cert: id.CertHash()}
	if err := membership.Bootstrap(p.membership(), membership.Init{ClusterName: cluster, ClusterID: id.ClusterID(), Self: self}); err != nil {
		return err
	}
	if err := forgetFormer(p.StateDir); err != nil {
		return err
	}
	return id.Save(p.StateDir) // last, because the other files are ignored without an identity
}

// JoinCluster has this machine admitted to a cluster and makes its files. After
// an error it may be called again with the same token.
func JoinCluster(ctx context.Context, p Place, token identity.Token) (*identity.Identity, error) {
	if id, err := identity.Load(p.StateDir); err == nil {
		return nil, fmt.Errorf("%s holds node %s of cluster %s: %w", p.StateDir, id.Node(), id.ClusterName(), membership.ErrExists)
	} else if !errors.Is(err, identity.ErrNone) {
		return nil, err
	}
	me, err := identity.NewApplicant(p.StateDir, p.Node, p.Addresses, p.Version)
	if err != nil {
		return nil, err
	}
	me.Witness, me.Observer = p.Witness, p.Observer
	answer, err := identity.Join(ctx, token, me)
	if err != nil {
		return nil, err
	}
	if err := setAside(p.StateDir); err != nil {
		return nil, err
	}
	prepared := membership.JoinAnswer{ClusterID: answer.Identity.ClusterID(), ClusterName: answer.Identity.ClusterName()}
	for _, peer := range answer.Peers {
		if peer.ID == answer.ID {
			prepared.Self = peer
		} else {
			prepared.Members = append(prepared.Members, peer)
		}
	}
	if err := membership.Prepare(p.membership(), prepared); err != nil {
		return nil, err
	}
	return answer.Identity, errors.Join(forgetFormer(p.StateDir), answer.Identity.Save(p.StateDir))
}

func historyDir(stateDir string) string { return filepath.Join(stateDir, "history") }

// setAside moves old files away before a new membership. They belong to a cluster that this
// machine has left, or to an interrupted setup. One earlier set is kept for diagnosis.
func setAside(stateDir string) error {
	var failed error
	for _, dir := range []string{MembershipDir(stateDir), historyDir(stateDir)} {
		if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		failed = errors.Join(failed, os.RemoveAll(dir+".removed"), os.Rename(dir, dir+".removed"))
	}
	return failed
}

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
	return durable.WriteFile(formerFile(stateDir), data, 0o600)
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
