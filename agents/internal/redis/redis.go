package redis

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Dialect implements [engine.Dialect], [engine.Forgetful], [engine.Adopter] and [engine.Discoverable].
type Dialect struct{}

// Product describes Redis.
func (Dialect) Product() engine.Product {
	return engine.Product{
		Metadata: agents.Metadata{
			Name: "redis", Short: "a Redis or Valkey primary with replicas",
			Long: "Runs Redis or Valkey on each node of a promotable clone. A write that WAIT 1 has confirmed survives the loss of any one node. Clients log in with the parameter password.",
			Parameters: []agents.Parameter{
				{Name: "settings", Type: "string", Short: "additional Redis configuration lines, which override the configuration file"},
				{Name: engine.RuntimeSettings, Type: "string", Reloadable: true, Short: "configuration lines that the agent applies with CONFIG SET, without a restart"},
				{Name: loginUser, Type: "string", Default: "default", Short: "the ACL user as which the agent logs in with the parameter password"},
				{Name: engine.OldPassword, Type: "string", Secret: true, Reloadable: true, Short: "a second password that clients may use while you change the first"},
				{Name: "sentinel-name", Type: "string", Reloadable: true, Short: "the name by which clients of Redis Sentinel ask for this database; each instance then answers them"},
				{Name: "sentinel-port", Type: "integer", Default: "26379", Reloadable: true, Short: "the TCP port for those clients"},
				{Name: "sentinel-password", Type: "string", Secret: true, Reloadable: true, Short: "the password on that port; default: the parameter password"},
				{Name: "sentinel-auth", Type: "boolean", Default: "true", Reloadable: true, Short: "require a password on that port"},
				{Name: "appendfsync", Type: "select", Options: []string{"always", "everysec"}, Default: "always", Short: "how often writes are flushed to disk; everysec is faster, but the primary may lose its last second of writes in a power failure"},
			},
		},
		Versions: replicated.Versions{Product: "Redis or Valkey", Oldest: "6.2", Newest: "9"},
		Unit:     program.Unit{Names: []string{"redis-server.service", "redis.service", "valkey-server.service", "valkey.service"}, Packaged: "LimitNOFILE=65535 LimitNOFILESoft=65535 UMask=0007"},
		Port:     "6379", Password: "password", Modes: []string{"async", replicated.Strict},
		HowToRead: func(dir, _ string) string {
			return "to read it, start redis-server --appendonly yes on a copy of " + dir
		},
	}
}

// find returns the first path in dir that matches one of the patterns, or "".
func find(dir string, patterns ...string) string {
	for _, pattern := range patterns {
		if found, _ := fs.Glob(os.DirFS(dir), pattern); len(found) > 0 {
			return filepath.Join(dir, found[0])
		}
	}
	return ""
}

const manifest = "*/*.manifest" // of the append-only files, since Redis 7

func hasAOF(dir string) bool { return find(dir, manifest, "*.aof") != "" }

func isMember(dir string) bool { return replicated.MemberOf(dir) != "" }

// HasData ignores the snapshots of a member, which are older than its append-only file was.
func (Dialect) HasData(dir string) bool {
	return hasAOF(dir) || !isMember(dir) && find(dir, "*.rdb") != ""
}

// Files returns the snapshots and the append-only files, without the temporary files of a running server.
func (Dialect) Files(dir string) (paths []string) {
	for _, pattern := range []string{"*.rdb", "*.aof", "*/*.rdb", "*/*.aof", manifest} {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range found {
			if !replicated.Named(name, "temp-*") {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	return paths
}

// DurableAfter allows for a slow disk, for which everysec postpones a write.
func (Dialect) DurableAfter(s engine.Settings) time.Duration {
	if s.Params["appendfsync"] == "everysec" {
		return 5 * time.Second
	}
	return 0
}

// Identity is that of the append-only directory, followed by its progress.
// Redis 6 has no such directory, and no file that it never replaces.
func (d Dialect) Identity(dir string) string {
	files := filepath.Join(dir, replicated.MemberFile)
	if path := find(dir, manifest); path != "" {
		files = filepath.Dir(path)
	}
	return replicated.Identity(files) + " " + d.Progress(dir)
}

// Progress is the number and size of the newest append-only file.
func (d Dialect) Progress(dir string) string {
	path := find(dir, manifest)
	if path == "" {
		return singleFileProgress(d.Files(dir))
	}
	text, _ := os.ReadFile(path) // without it the progress is zero
	var name string
	var number, size int64
	for line := range strings.Lines(string(text)) { // the newest file is last
		_, _ = fmt.Sscanf(line, "file %s seq %d", &name, &number)
	}
	if info, err := os.Stat(filepath.Join(filepath.Dir(path), name)); err == nil {
		size = info.Size()
	}
	return fmt.Sprintf("%019d-%019d", number, size)
}

// singleFileProgress is for Redis 6, which does not number its file. It has the number 0, followed by the time of the
// last rewrite, as the snapshot at the beginning of the file states it.
func singleFileProgress(files []string) string {
	at := slices.IndexFunc(files, func(path string) bool { return filepath.Ext(path) == ".aof" })
	if at < 0 {
		return ""
	}
	f, err := os.Open(files[at])
	if err != nil {
		return ""
	}
	defer f.Close()
	head := make([]byte, 128)
	n, _ := f.Read(head) // a short file has no snapshot
	_, created, _ := bytes.Cut(head[:n], []byte("\xfa\x05ctime\xc2"))
	info, err := f.Stat()
	if err != nil || len(created) < 4 {
		return ""
	}
	return fmt.Sprintf("%019d-%019d-%019d", 0, binary.LittleEndian.Uint32(created), info.Size())
}

// Intact also accepts the files of Redis 6 after a later version has converted them.
func (d Dialect) Intact(dir, identity string) bool {
	files, progress, _ := strings.Cut(identity, " ")
	filesNow, progressNow, _ := strings.Cut(d.Identity(dir), " ")
	return progressNow >= progress && (files == filesNow || files == replicated.Identity(filepath.Join(dir, replicated.MemberFile)))
}

// Describe puts a position or a progress into words.
func (Dialect) Describe(at string) string {
	var number, second, third int64
	if words := strings.Fields(at); len(words) > 1 {
		return fmt.Sprintf("offset %s of replication ID %.8s", words[1], words[0])
	} else if n, _ := fmt.Sscanf(at, "%d-%d-%d", &number, &second, &third); n == 3 {
		return fmt.Sprintf("byte %d of the append-only file of %s", third, time.Unix(second, 0).UTC().Format(time.DateTime+" MST"))
	}
	return fmt.Sprintf("byte %d of append-only file %d", second, number)
}

// Covers compares positions of the form "ID OFFSET PREVIOUS-ID SWITCH". A promotion begins a new replication ID,
// whose history equals that of the previous ID below the offset SWITCH.
func (Dialect) Covers(a, b string) bool {
	var id, previous, otherID string
	var offset, switched, otherOffset int64
	_, err1 := fmt.Sscan(a, &id, &offset, &previous, &switched)
	_, err2 := fmt.Sscan(b, &otherID, &otherOffset)
	return err1 == nil && err2 == nil && (id == otherID && offset >= otherOffset || previous == otherID && switched > otherOffset)
}

func server(s engine.Settings) (string, error) {
	if s.Owner.Name == "valkey" {
		return s.Program("valkey-server")
	}
	return s.Program("redis-server", "valkey-server")
}

// Inspect checks the program and the configuration file.
func (d Dialect) Inspect(ctx context.Context, s engine.Settings) (string, error) {
	path, err := server(s)
	if err != nil {
		return "", err
	}
	out, err := s.Owner.Tell(ctx, path, "--version")
	_, version, _ := strings.Cut(out, " v=")
	version, _, _ = strings.Cut(version, " ")
	own := readConfig(s)
	switch c := own.values; {
	case err != nil:
	case c["cluster-enabled"] == "yes":
		err = errors.New("the agent does not support Redis Cluster: remove cluster-enabled from the configuration")
	case c["requirepass"] != "" && s.Params[loginUser] == "" && c["requirepass"] != s.Password && !isMember(s.Data):
		err = errors.New("requirepass in the configuration differs from the parameter password: store the same password with 'crm secret set', or remove requirepass")
	case filepath.IsAbs(c["dir"]) && d.HasData(c["dir"]) && !d.HasData(s.Data) && s.Params["data"] == "":
		err = fmt.Errorf("the data is in %s: set the parameter data to that directory", c["dir"])
	case strings.ContainsFunc(s.Params["sentinel-name"], unicode.IsSpace):
		err = errors.New("the parameter sentinel-name must be one word")
	case !listens(c["bind"], s.Address):
		err = fmt.Errorf("the server would not listen on %s: add 'bind * -::*' to the parameter settings", s.Address)
	default:
		err = cmp.Or(checkTuning(ctx, s), checkConfig(ctx, s, path), own.checkAccess(ctx, s))
	}
	return version, err
}

func listens(bind, address string) bool {
	bind = strings.NewReplacer("-", "", "::*", "::").Replace(bind)
	return bind == "" || replicated.Everywhere(bind) || slices.Contains(strings.Fields(bind), address)
}

// replicationSettings are the directives that every server needs in every role.
func replicationSettings(s engine.Settings) []string {
	return []string{
		"appendfsync " + cmp.Or(s.Params["appendfsync"], "always"), "no-appendfsync-on-rewrite no", "aof-use-rdb-preamble yes", "replica-read-only yes",
		"replica-serve-stale-data yes", "min-replicas-max-lag 3", "repl-ping-replica-period 1", "repl-diskless-sync-delay 0",
	}
}

// Command writes the agent's settings into a file, because a command line would show the password.
func (Dialect) Command(_ context.Context, s engine.Settings) (engine.Command, error) {
	path, err := server(s)
	own := readConfig(s)
	if err := errors.Join(err, os.MkdirAll(s.Data, 0o750), s.Owner.Own(s.Data), s.Owner.MakeDirsOf(own.values["unixsocket"])); err != nil {
		return engine.Command{}, err
	}
	lines := []string{"# Holdfast rewrites this file at every start.", ownConfig(s)}
	lines = append(lines, "daemonize no", "supervised no", `pidfile ""`, "dir "+quote(s.Data),
		"masterauth "+quote(s.Password), "replicaof 127.0.0.1 0", "min-replicas-to-write "+readOnly)
	lines = append(lines, replicationSettings(s)...)
	if own.values["port"] != "0" {
		lines = append(lines, "port "+s.Port)
	}
	if s.Params[loginUser] == "" || own.values["requirepass"] == "" {
		lines = append(lines, "requirepass "+quote(s.Password))
	}
	// With appendonly the server ignores a snapshot. If new data has both files, its configuration knows the newer one.
	if !hasAOF(s.Data) {
		lines = append(lines, "appendonly no")
	} else if isMember(s.Data) || s.Config == "" || find(s.Data, "*.rdb") == "" {
		lines = append(lines, "appendonly yes")
	}
	file := filepath.Join(s.Data, "holdfast.conf")
	return engine.Command{Args: []string{path, file}, Log: own.values["logfile"], Login: own.login(s)}, replicated.WriteNote(file, strings.Join(lines, "\n")+"\n", s.Owner.Name)
}
