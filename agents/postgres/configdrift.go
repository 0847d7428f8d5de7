package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Configuration files and packages are not replicated. A replica compares its own with the primary's,
// for what it lacks would be missed only after a switch.

// offer is what a server's clients depend on besides the data.
type offer struct {
	settings   map[string]string
	altered    []string // the settings that ALTER SYSTEM has made
	rules      []string // of pg_hba.conf, that let clients in from other machines
	extensions []string // that are installed on the node
}

// clientRules leaves out rules for replication, for the nodes and for the machine itself, which may differ by design.
const clientRules = "SELECT concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','), address, netmask), coalesce(address, '') " +
	"FROM pg_hba_file_rules WHERE type <> 'local' AND auth_method <> 'reject' AND database <> '{replication}' AND user_name <> ARRAY[E%s] ORDER BY line_number"

func (a *Agent) offer(ctx context.Context, op operation, c session) (offer, error) {
	o := offer{settings: map[string]string{}}
	rows, err := c.rows(ctx, "SELECT name, current_setting(name), sourcefile LIKE '%/"+alteredFile+"' FROM pg_settings")
	if err != nil {
		return o, err
	}
	for _, row := range rows {
		o.settings[row[0]] = row[1]
		if row[2] == "t" {
			o.altered = append(o.altered, row[0])
		}
	}
	if rows, err = c.rows(ctx, fmt.Sprintf(clientRules, literal(op.s.replUser))); err != nil {
		return o, err
	}
	nodes := a.cfg.Cluster.Nodes()
	for _, row := range rows {
		ofNode := slices.ContainsFunc(nodes, func(n Node) bool { return n.Address == row[1] || n.Name == row[1] })
		if !ofNode && !replicated.OnlyLoopback(row[1]) {
			o.rules = append(o.rules, row[0])
		}
	}
	return o, nil
}

// offers are this replica's and the primary's.
func (a *Agent) offers(ctx context.Context, op operation, c session, extensions bool) (mine, theirs offer, primary string, err error) {
	rec, err := a.record(op.s)
	n, known := a.node(rec.Primary)
	if err != nil || !known || n.Name == op.Node {
		return mine, theirs, "", err
	}
	ask := func(ctx context.Context, c session) (offer, error) {
		o, err := a.offer(ctx, op, c)
		if err != nil || !extensions {
			return o, err
		}
		rows, err := c.rows(ctx, "SELECT name FROM pg_available_extensions ORDER BY name")
		o.extensions = slices.Concat(rows...)
		return o, err
	}
	if mine, err = ask(ctx, c); err != nil {
		return mine, theirs, "", err
	}
	ctx, cancel := context.WithTimeout(ctx, min(op.Timeout/4, replicated.ReachWithin/2))
	defer cancel()
	remote, err := a.visit(ctx, op, n)
	if err == nil {
		defer remote.close()
		theirs, err = ask(ctx, remote)
	}
	if err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return mine, theirs, n.Name, err
}

// shutsOut describes a difference by which clients of the primary would fail here, or is "".
func (o offer) shutsOut(theirs offer, primary string) string {
	for _, rule := range theirs.rules {
		if !slices.Contains(o.rules, rule) {
			return fmt.Sprintf("pg_hba.conf lacks the rule for %q that exists on %s", rule, primary)
		}
	}
	switch {
	case replicated.Everywhere(theirs.settings["listen_addresses"]) && !replicated.Everywhere(o.settings["listen_addresses"]):
		return o.differs("listen_addresses", theirs, primary)
	case theirs.settings["ssl"] == "on" && o.settings["ssl"] == "off":
		return o.differs("ssl", theirs, primary)
	case theirs.settings["default_transaction_read_only"] == "off" && o.settings["default_transaction_read_only"] == "on":
		return o.differs("default_transaction_read_only", theirs, primary)
	}
	return ""
}

// lacks describes other differences that a switch would bring out, or is "". They may be intended.
func (o offer) lacks(theirs offer, primary string) string {
	var found []string
	names := append([]string{"wal_level", "archive_mode", "shared_preload_libraries", "max_connections"}, theirs.altered...)
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if replicated.Named(name, "*_command", "*conninfo", "*.*", "synchronous_*", "default_transaction_isolation") { // they may hold a password, or are the agent's
			continue
		}
		if o.settings[name] != theirs.settings[name] {
			found = append(found, o.differs(name, theirs, primary))
		}
	}
	if missing := slices.DeleteFunc(slices.Clone(theirs.extensions), func(e string) bool { return slices.Contains(o.extensions, e) }); len(missing) > 0 {
		found = append(found, fmt.Sprintf("%s has extensions that are not installed here (%s)", primary, strings.Join(missing, ", ")))
	}
	if found == nil {
		return ""
	}
	return "the database would behave differently after a switch to this node: " + strings.Join(found, "; ")
}

func (o offer) differs(name string, theirs offer, primary string) string {
	return fmt.Sprintf("the server runs with %s = '%s', but the server on %s uses '%s'", name, o.settings[name], primary, theirs.settings[name])
}
