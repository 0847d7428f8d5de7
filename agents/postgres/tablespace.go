package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/datagate"
)

// pg_basebackup puts each tablespace at the path that it has on the primary, and fails unless that folder
// is empty. The agent empties no folder but the data's, so it refuses a copy before it has removed anything.

// checkTablespaces says why the tablespaces keep a copy from being made, if they do.
func (a *Agent) checkTablespaces(ctx context.Context, op operation, primary Node) error {
	for _, dir := range a.tablespaces(ctx, op, primary) {
		if !filepath.IsAbs(dir) || strings.HasPrefix(dir, op.s.data+"/") { // it is emptied with the data
			continue
		}
		if entries, _ := os.ReadDir(dir); len(entries) > 0 {
			return fmt.Errorf("a new copy from %s is needed, but the tablespace %s is not empty: %s",
				primary.Name, dir, a.instance(op).HowToCopy())
		}
	}
	return nil
}

// linkLeftovers prepares a requested rebuild after an interrupted copy. The copy may have written into the tablespaces
// before it has linked them, and a rebuild sets aside only linked ones.
func (a *Agent) linkLeftovers(ctx context.Context, op operation) {
	if !isFile(op.s.data+".holdfast-copy") || a.cfg.Cluster.Attribute(op.Node, op.s.name+datagate.RebuildSuffix) == "" {
		return
	}
	rec, _ := a.record(op.s) // without a record there is no primary
	n, _, err := a.primary(ctx, op, rec)
	links := filepath.Join(op.s.data, "pg_tblspc")
	if err != nil || errors.Join(os.RemoveAll(links), os.MkdirAll(links, 0o700)) != nil {
		return
	}
	for i, dir := range a.tablespaces(ctx, op, n) {
		if entries, _ := os.ReadDir(dir); len(entries) > 0 && filepath.IsAbs(dir) && !strings.HasPrefix(dir, op.s.data+"/") {
			_ = os.Symlink(dir, filepath.Join(links, strconv.Itoa(i))) // otherwise the copy names the tablespace again
		}
	}
}

// tablespaces are the folders of the primary's tablespaces or, if it does not tell, those of this node's data.
func (a *Agent) tablespaces(ctx context.Context, op operation, primary Node) (dirs []string) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if c, err := a.visit(ctx, op, primary); err == nil {
		defer c.close()
		if rows, err := c.rows(ctx, "SELECT pg_tablespace_location(oid) FROM pg_tablespace"); err == nil {
			for _, row := range rows {
				dirs = append(dirs, row[0])
			}
			return dirs
		}
	}
	links := filepath.Join(op.s.data, "pg_tblspc")
	entries, _ := os.ReadDir(links) // an empty data folder has none
	for _, e := range entries {
		if dir, err := os.Readlink(filepath.Join(links, e.Name())); err == nil {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}
