package postgres

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// A running server keeps what it has loaded, so a fault in its files shows only at the next start: after a
// crash, or when a primary is demoted. These are the faults that "postgres -C" does not find.

// nextStart describes what would keep a running server from starting again, or from being reached then. Without any it is "".
func (a *Agent) nextStart(ctx context.Context, op operation, c session) string {
	files, err := c.fileSettings(ctx)
	if err != nil {
		return ""
	}
	why := c.badFiles(ctx, op.s, files)
	if unsupported := op.s.unsupported(ctx); unsupported != "" {
		why = unsupported + "; the server " + agents.CannotRestart
	}
	if op.hold.view.Fatal.Set(ctx, why); why != "" {
		return why
	}
	if address, needed := a.instance(op).Address(); needed && !replicated.OnlyLoopback(address) && replicated.OnlyLoopback(files["listen_addresses"]) {
		return "this server will be unreachable after its next start: set listen_addresses = '*' in " + op.s.configFile()
	}
	return c.pendingPort(ctx, op, files["port"])
}

// fileSettings are the settings with which the server would start.
func (c session) fileSettings(ctx context.Context) (map[string]string, error) {
	rows, err := c.rows(ctx, "SELECT lower(name), setting FROM pg_file_settings WHERE name IS NOT NULL ORDER BY seqno")
	files := map[string]string{"listen_addresses": "localhost", "port": "5432", "ssl_cert_file": "server.crt", "ssl_key_file": "server.key"}
	for _, row := range rows {
		files[row[0]] = row[1]
	}
	return files, err
}

// badFiles describes a fault with which the server would not start, or is "".
func (c session) badFiles(ctx context.Context, s settings, files map[string]string) string {
	why := cmp.Or(c.hbaError(ctx), c.tlsError(ctx, s.data, files), c.missingLibrary(ctx, files), s.missingPlace(files), openFolder(s.data), tooMuchMemory(files["shared_buffers"]))
	switch sockets, set := files["unix_socket_directories"]; {
	case why != "":
	case strings.EqualFold(files["wal_level"], "minimal"):
		why = "wal_level = minimal does not support replication"
	case set && strings.TrimSpace(sockets) == "":
		why = "unix_socket_directories is empty, but the agent needs a socket to log in"
	default:
		return ""
	}
	return why + ": until that is corrected the server " + agents.CannotRestart
}

// badFilesNow is badFiles for a validation. A server that runs with another configuration than the
// parameters name says nothing of that one.
func (a *Agent) badFilesNow(ctx context.Context, op operation, r *running) string {
	if now := op.hold.latest.Load(); now == nil || now.configFile() != op.s.configFile() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, replicated.ReachWithin) // a server that hangs needs its restart
	defer cancel()
	c, err := op.s.local(ctx, r)
	if err != nil {
		return ""
	}
	defer c.close()
	files, err := c.fileSettings(ctx)
	if err != nil {
		return ""
	}
	return c.badFiles(ctx, op.s, files)
}

// pendingPort describes a port that the next start would change, or is "". Each server looks for the others
// at its own port, and a switch restarts only one of them.
func (c session) pendingPort(ctx context.Context, op operation, next string) string {
	row, err := c.row(ctx, 1, "SELECT current_setting('port')")
	port, unreadable := strconv.Atoi(strings.TrimSpace(next))
	if err != nil || unreadable != nil || strconv.Itoa(port) == row[0] {
		return ""
	}
	return fmt.Sprintf("port = %d is pending a restart, but the server still uses port %s: undo the change, or apply it on every node and run crm resource restart %s", port, row[0], op.s.name)
}

// missingPlace names a setting whose file or folder a start needs and does not find. A reload does not look at these.
func (s *settings) missingPlace(files map[string]string) string {
	for _, setting := range []string{"hba_file", "data_directory", "unix_socket_directories", "stats_temp_directory"} {
		paths, made := []string{files[setting]}, setting != "hba_file" && setting != "data_directory"
		if setting == "unix_socket_directories" {
			paths = strings.Split(files[setting], ",")
		}
		for _, path := range paths {
			path = strings.Trim(path, `" `)
			if _, err := os.Stat(path); filepath.IsAbs(path) && errors.Is(err, os.ErrNotExist) && !(made && s.canMake(path)) {
				return fmt.Sprintf("%s: there is no %s", setting, path)
			}
		}
	}
	return ""
}

// hbaError describes the first fault of pg_hba.conf. A rule that can never match has an error too, but
// also a type, and does no harm.
func (c session) hbaError(ctx context.Context) string {
	rows, err := c.rows(ctx, "SELECT concat(coalesce(to_jsonb(r)->>'file_name', current_setting('hba_file')), ':', line_number, ': ', coalesce(error, 'invalid rule')) "+
		"FROM pg_hba_file_rules r WHERE type IS NULL "+
		"UNION ALL SELECT current_setting('hba_file') || ' has no rules' WHERE NOT EXISTS (SELECT FROM pg_hba_file_rules)")
	if err != nil || len(rows) == 0 {
		return fileError(err)
	}
	return rows[0][0]
}

// fileError is the server's message if it could not open a file, and otherwise "".
func fileError(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && slices.Contains([]string{"58P01", "42501", "42809"}, e.Code) { // missing, forbidden, a folder
		return e.Message
	}
	return ""
}

// tlsError describes a certificate or key that the server could not load.
func (c session) tlsError(ctx context.Context, data string, files map[string]string) string {
	if !slices.Contains([]string{"on", "true", "yes", "1"}, strings.ToLower(files["ssl"])) {
		return ""
	}
	path := func(setting string) string {
		if filepath.IsAbs(files[setting]) {
			return files[setting]
		}
		return filepath.Join(data, files[setting])
	}
	for _, setting := range []string{"ssl_cert_file", "ssl_key_file", "ssl_ca_file"} {
		if files[setting] == "" {
			continue
		}
		if _, err := c.rows(ctx, "SELECT pg_read_binary_file(E"+literal(path(setting))+", 0, 0)"); fileError(err) != "" { // with the server's rights
			return setting + ": " + fileError(err)
		}
	}
	key := path("ssl_key_file")
	var st syscall.Stat_t
	if syscall.Stat(key, &st) == nil && (st.Mode&0o037 != 0 || st.Uid != 0 && st.Mode&0o040 != 0) {
		return fmt.Sprintf("ssl_key_file: %s is accessible to other users (mode %04o)", key, st.Mode&0o777)
	}
	// The server reads more kinds of keys than Go does, so other errors mean nothing.
	if _, err := tls.LoadX509KeyPair(path("ssl_cert_file"), key); err != nil && strings.Contains(err.Error(), "does not match") {
		return fmt.Sprintf("ssl_key_file: %s is not the key of %s", key, path("ssl_cert_file"))
	}
	return ""
}

// missingLibrary names an entry of shared_preload_libraries that is not installed.
func (c session) missingLibrary(ctx context.Context, files map[string]string) string {
	if files["shared_preload_libraries"] == "" {
		return ""
	}
	row, err := c.row(ctx, 1, "SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'")
	if err != nil {
		return ""
	}
	for name := range strings.SplitSeq(files["shared_preload_libraries"], ",") {
		name = strings.Trim(name, `" `)
		folders := strings.Split(cmp.Or(files["dynamic_library_path"], "$libdir"), ":")
		if strings.Contains(name, "/") {
			folders = []string{""}
		}
		if name != "" && !slices.ContainsFunc(folders, func(folder string) bool {
			path := strings.Replace(filepath.Join(folder, name), "$libdir", row[0], 1)
			return !filepath.IsAbs(path) || isFile(path) || isFile(path+".so")
		}) {
			return fmt.Sprintf("shared_preload_libraries: %s is not installed", name)
		}
	}
	return ""
}

// tooMuchMemory describes shared buffers that exceed the node's memory and swap, which the kernel refuses
// (mmap(2), ENOMEM) unless it is set to grant everything. A number without a unit counts pages, and passes.
func tooMuchMemory(buffers string) string {
	size, ok := bytesize.Parse(buffers)
	var node syscall.Sysinfo_t
	if !ok || syscall.Sysinfo(&node) != nil || size <= (uint64(node.Totalram)+uint64(node.Totalswap))*uint64(node.Unit) {
		return ""
	}
	if mode, _ := os.ReadFile("/proc/sys/vm/overcommit_memory"); strings.TrimSpace(string(mode)) == "1" {
		return ""
	}
	return "shared_buffers = " + buffers + " is more than this node's memory"
}

// openFolder describes a data folder whose mode the server refuses.
func openFolder(data string) string {
	if info, err := os.Stat(data); err == nil && info.Mode()&0o027 != 0 {
		return fmt.Sprintf("%s has the mode %04o, but must have 0700 or 0750", data, info.Mode().Perm())
	}
	return ""
}
