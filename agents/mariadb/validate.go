package mariadb

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// validate says what this node lacks.
func (a *Agent) validate(ctx context.Context, op operation) error {
	s := op.s
	o, err := s.owner()
	if err != nil {
		return replicated.Says(agents.ErrInstalled, "%v", err)
	}
	for _, program := range []string{"mariadbd", "mariadb", "mariadb-dump", "mariadb-install-db"} {
		if s.program(program) == "" {
			return replicated.Says(agents.ErrInstalled, "there is no program %s on this node: install MariaDB's server and client, or set bin to their directory%s", program, in(s.bin))
		}
	}
	if _, err := os.Stat(s.config); err != nil && s.config != "" {
		return replicated.Says(agents.ErrInstalled, "there is no configuration file %s on this node", s.config)
	}
	options, _ := s.printDefaults(ctx, o)                                             // a start names an error in them
	if why := cmp.Or(s.unsupported(ctx, o, options), s.unlocated); ctx.Err() != nil { // the programs had no time to answer
		return ctx.Err()
	} else if why != "" {
		return replicated.Unstartable(why)
	}
	info, err := os.Stat(s.data)
	if errors.Is(err, os.ErrNotExist) {
		_, err = os.Stat(filepath.Dir(s.data))
		info = nil
	}
	if err != nil {
		return replicated.Says(agents.ErrInstalled, "%v", err)
	}
	if in := a.movedFrom(s); in != "" {
		return replicated.Says(agents.ErrInstalled, "the database is in %s, not in %s: check the parameter data. To move the data, stop the resource first", in, s.data)
	}
	if info != nil {
		if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Uid != o.UID {
			return replicated.Says(agents.ErrInstalled, "%s is not owned by %s", s.data, s.user)
		}
	}
	if a.cfg.Cluster != nil {
		if op.Action == agents.ValidateAll {
			if err := replicated.CheckFirst(a.cfg.Cluster, s.first); err != nil {
				return err
			}
		}
		for _, n := range a.cfg.Cluster.Nodes() {
			if n.Name != op.Node && mysqlconn.ServerID(n.Name) == mysqlconn.ServerID(op.Node) {
				return replicated.Says(agents.ErrConfigured, "the node names %s and %s hash to the same server_id: rename one of the nodes", n.Name, op.Node)
			}
		}
	}
	if why := a.wouldNotRestart(ctx, op); why != "" {
		return replicated.Unstartable(why)
	}
	return replicated.Remarks(s.unreachable(options), s.otherPort(options, op.Params["port"] != ""), s.filtered(options), a.remarksOnData(ctx, op))
}

func in(dir string) string {
	if dir == "" {
		return ""
	}
	return " (it is " + dir + ")"
}
