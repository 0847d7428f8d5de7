package mariadb

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Some things do no harm until a failover, or until a node needs a new copy. validate-all remarks on
// them, so that crm doctor lists them beforehand.

// unreachable is the remark on a server that listens on its own node only, or "".
func (s *settings) unreachable(options string) string {
	if !onlyLocal(options) {
		return ""
	}
	return "replicas on other nodes cannot reach this server: set " + s.bindEverywhere()
}

// otherPort is the remark on a configured port that the default of the parameter overrides, or "". Each node has to know
// the others' port, so it is not taken from a configuration.
func (s *settings) otherPort(options string, given bool) string {
	if port, _ := option(wordsOf(options), "port"); port != "" && port != s.port && !given {
		return fmt.Sprintf("the server's configuration has port = %s, but the cluster runs it on %s: run crm resource param %s set port %[1]s", port, s.port, s.name)
	}
	return ""
}

func (s *settings) bindEverywhere() string {
	return fmt.Sprintf("bind-address = 0.0.0.0 in the section [mysqld], replacing the value in %s or a file that it includes (on Debian mariadb.conf.d/50-server.cnf)", s.configFile())
}

// onlyLocal says whether a server with these options listens on its own node only.
func onlyLocal(options string) bool {
	last := bindAddress(options)
	return last == "127.0.0.1" || last == "localhost" || last == "::1"
}

// bindAddress is where a server with these options listens; "" is everywhere.
func bindAddress(options string) string {
	last := ""
	for word := range strings.FieldsSeq(options) {
		if name, value, _ := strings.Cut(word, "="); name == "--bind-address" || name == "--bind_address" {
			last = value
		} else if word == "--skip-networking" {
			last = "localhost"
		}
	}
	return last
}

// filtered is the remark on options that keep commits from the replicas, or "".
func (s *settings) filtered(options string) string {
	var filters []string
	for word := range strings.FieldsSeq(options) {
		name, value, _ := strings.Cut(strings.ReplaceAll(word, "-", "_"), "=")
		name = strings.TrimPrefix(strings.TrimPrefix(name, "__"), "loose_")
		if value != "" && replicated.Named(name, "binlog_do_db", "binlog_ignore_db", "replicate_do_*", "replicate_ignore_*", "replicate_wild_*") && !slices.Contains(filters, name) {
			filters = append(filters, name)
		}
	}
	if filters == nil {
		return ""
	}
	return fmt.Sprintf("the agent ignores replicate_* filters, and data excluded by binlog_* filters is missing after a failover: remove %s from %s or its includes", strings.Join(filters, " and "), s.configFile())
}

// askCopyable bounds the questions about a primary's tables. Without an answer there is no remark.
const askCopyable = 5 * time.Second

// remarksOnData name what keeps other nodes from copying or following this one, if it is the primary, or are "".
func (a *Agent) remarksOnData(ctx context.Context, op operation) string {
	if a.cfg.Cluster == nil || op.Action != agents.ValidateAll || op.Routine { // this opens every table
		return ""
	}
	n, known := replicated.Find(a.cfg.Cluster, op.Node)
	if rec, err := a.record(op.s); err != nil || !known || rec.Primary != op.Node {
		return ""
	}
	var found []string
	if file := keptOutside(op.s.data); file != "" {
		found = append(found, fmt.Sprintf("recopying a node will fail, because %s belongs to a table with DATA DIRECTORY or INDEX DIRECTORY: recreate the table without that option", file))
	}
	ctx, cancel := context.WithTimeout(ctx, askCopyable)
	defer cancel()
	if who := a.unrestrained(ctx, op); who != "" {
		found = append(found, who)
	}
	if c, err := op.s.source(ctx, n); err == nil { // monitors tell of a refused login
		defer c.close()
		if err := c.copyable(ctx); err != nil && ctx.Err() == nil {
			found = append(found, fmt.Sprintf("this database cannot be copied to other nodes: %v", err))
		}
	}
	return strings.Join(found, "; ")
}

// keptOutside is a link to a table's file outside the data folder, or "". InnoDB's links are files *.isl.
func keptOutside(data string) string {
	schemas, _ := os.ReadDir(data) // what is no folder has no tables
	for _, schema := range schemas {
		files, _ := os.ReadDir(filepath.Join(data, schema.Name()))
		for _, f := range files {
			if replicated.Named(f.Name(), "*.isl") || f.Type() == fs.ModeSymlink && replicated.Named(f.Name(), "*.M[AY][DI]") {
				return filepath.Join(data, schema.Name(), f.Name())
			}
		}
	}
	return ""
}

// unrestrained is the remark on accounts that can write on a replica from another machine, or "".
func (a *Agent) unrestrained(ctx context.Context, op operation) string {
	c, err := a.local(ctx, op.s)
	if err != nil {
		return ""
	}
	defer c.close()
	rows, _ := c.rows(ctx, "SELECT GRANTEE FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN' ORDER BY 1")
	var accounts []string
	for _, row := range rows {
		user, host, _ := strings.Cut(strings.ReplaceAll(row["GRANTEE"], "'", ""), "@")
		if user != op.s.replUser && !slices.Contains([]string{"", "localhost", "127.0.0.1", "::1"}, host) {
			accounts = append(accounts, row["GRANTEE"])
		}
	}
	if accounts == nil {
		return ""
	}
	list := strings.Join(accounts, ", ")
	return fmt.Sprintf("%s can write on replicas, where such commits are lost; run on the primary: REVOKE READ_ONLY ADMIN ON *.* FROM %s", list, list)
}
