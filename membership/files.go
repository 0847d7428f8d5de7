package membership

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/holdfast-ha/holdfast/internal/reserve"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// Init describes a new cluster and its first member.
type Init struct {
	ClusterName string
	// ClusterID tells clusters of the same name apart. Empty: a random one.
	ClusterID string
	// Self is the first member; its ID is ignored, it becomes 1.
	Self core.Peer
}

// JoinRequest is what a node presents to be taken in.
type JoinRequest struct {
	Token string    // id of the join token
	Hash  []byte    // what the cluster remembers of it: the caller has checked the joiner's proof against that
	Peer  core.Peer // ID is ignored
	// Witness asks for a member that runs nothing. It is refused with ErrTooOld
	// while a member's version knows no witnesses.
	Witness bool
	// Observer asks for a member that never votes.
	Observer bool
}

// JoinAnswer is what a member answers: all that the new node needs to start.
type JoinAnswer struct {
	ClusterID   string
	ClusterName string
	Self        core.Peer   // the new member, with its id
	Members     []core.Peer // all others
}

// identity is the file that makes a folder a member's. It is written last, so
// a folder without it is an interrupted beginning and may be overwritten.
type identity struct {
	ClusterID   string
	ClusterName string
	Self        core.Peer
	Members     []core.Peer `json:",omitempty"` // known when it joined
	Eras        []string    `json:",omitempty"` // of the log, where it started over
	// Again: this member's log is about to be set aside, see startOver.
	Again bool `json:",omitempty"`

	Book core.AddressBook `json:",omitzero"`
	// PinnedAfter is the newest revision of addresses that the log had when the book's pins were set.
	PinnedAfter uint64 `json:",omitempty"`
}

// ErrExists is returned for a folder that holds a member's files already.
var ErrExists = errors.New("this node is already a member of a cluster; run `crm cluster leave` first")

// ErrTooOld is returned for what some member's version does not understand yet.
var ErrTooOld = errors.New("a member runs a version that does not support this feature: upgrade all members first")

// Bootstrap makes the files of a new cluster's first member.
func Bootstrap(dir string, init Init) error {
	if init.ClusterName == "" {
		return errors.New("new cluster: a name is required")
	}
	id := identity{ClusterID: init.ClusterID, ClusterName: init.ClusterName, Self: init.Self.Clone()}
	id.Self.ID = 1
	if id.ClusterID == "" {
		id.ClusterID = rand.Text()
	}
	data, err := core.FirstSnapshot(id.ClusterID, id.ClusterName, id.Self)
	if err != nil {
		return fmt.Errorf("new cluster %q: %w", init.ClusterName, err)
	}
	first := &raftpb.Snapshot{Data: data, Metadata: &raftpb.SnapshotMetadata{
		Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1}},
	}}
	return begin(dir, id, first)
}

// Prepare makes the files of a node that was admitted. Open then waits for the
// leader to bring it up to date.
func Prepare(dir string, a JoinAnswer) error {
	if err := core.CheckPeer(a.Self); err != nil || a.Self.ID == 0 || a.ClusterID == "" || len(a.Members) == 0 {
		return errors.Join(fmt.Errorf("join: the answer is incomplete (id %d, cluster %q, %d members)", a.Self.ID, a.ClusterID, len(a.Members)), err)
	}
	return begin(dir, identity{ClusterID: a.ClusterID, ClusterName: a.ClusterName, Self: a.Self, Members: a.Members}, nil)
}

func begin(dir string, id identity, first *raftpb.Snapshot) error {
	switch _, err := readIdentity(dir); {
	case err == nil:
		return fmt.Errorf("%s: %w", dir, ErrExists)
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	if err := newLog(dir, first); err != nil {
		return err
	}
	return writeJSON(identityFile(dir), id)
}

// newLog makes a log, in the place of an interrupted beginning.
func newLog(dir string, first *raftpb.Snapshot) error {
	for _, sub := range []string{"log", "log.tmp", "snapshots"} {
		if err := os.RemoveAll(filepath.Join(dir, sub)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return storage.Create(dir, first)
}

func identityFile(dir string) string { return filepath.Join(dir, "cluster.json") }

func readIdentity(dir string) (identity, error) {
	var id identity
	err := readJSON(identityFile(dir), &id)
	return id, err
}

// seed is the roster that a joined node goes by until the log brings one.
func (id identity) seed() *core.Roster {
	r := &core.Roster{ClusterID: id.ClusterID, ClusterName: id.ClusterName, Eras: id.Eras}
	for _, p := range id.Members {
		r.Members = append(r.Members, core.Member{Peer: p, Role: core.Voter})
	}
	r.Members = append(r.Members, core.Member{Peer: id.Self, Role: core.Joining})
	return r
}

func readJSON(file string, v any) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s: damaged: %w; restore it, or remove this node from the cluster and join it again", file, err)
	}
	return nil
}

// writeJSON replaces a file durably, also on a full disk.
func writeJSON(file string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return reserve.In(filepath.Dir(file)).WriteFile(file, append(b, '\n'))
}
