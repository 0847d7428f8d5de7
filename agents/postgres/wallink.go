package postgres

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// pg_wal may be a link to another disk. A copy has a plain folder instead, and the agent writes nowhere
// but in the data folder. So it notes a link beside that folder, and in the node attribute NAME-wal, and
// reports a node that has lost its link, or lacks one that another node has.

func walNote(data string) string { return data + ".holdfast-wal" }

// walLink is where pg_wal leads, or "" if it is no link.
func walLink(data string) string {
	target, _ := os.Readlink(filepath.Join(data, "pg_wal"))
	return target
}

// noteWALLink records the link, if there is one. A failure costs only the report.
func (a *Agent) noteWALLink(ctx context.Context, op operation) {
	target := walLink(op.s.data)
	if noted, _ := os.ReadFile(walNote(op.s.data)); target != "" && target != string(noted) {
		_ = durable.WriteFile(walNote(op.s.data), []byte(target), 0o600)
	}
	if a.cfg.Cluster != nil {
		ctx, cancel := context.WithTimeout(ctx, time.Second) // the log may have no majority
		defer cancel()
		_ = replicated.Mention(ctx, a.cfg.Cluster, op.Node, op.s.name+"-wal", target)
	}
}

// lostWALLink is the warning about a link that was noted and is gone, or "".
func lostWALLink(data string) string {
	noted, _ := os.ReadFile(walNote(data))
	if len(noted) == 0 || walLink(data) != "" {
		return ""
	}
	return fmt.Sprintf("pg_wal was a link to %s but is now on the data disk: put the node in standby, move pg_wal back and recreate the link. To ignore this, remove %s", noted, walNote(data))
}

// unlikeWAL is the remark on a database without the link that another node's has, or "".
func (a *Agent) unlikeWAL(op operation) string {
	if a.cfg.Cluster == nil || !hasData(op.s.data) || walLink(op.s.data) != "" {
		return ""
	}
	for _, n := range a.cfg.Cluster.Nodes() {
		if target := a.cfg.Cluster.Attribute(n.Name, op.s.name+"-wal"); target != "" && n.Name != op.Node {
			return fmt.Sprintf("pg_wal is on this node's data disk, but is a link to %s on %s. Links are not copied: put this node in standby and recreate the link", target, n.Name)
		}
	}
	return ""
}
