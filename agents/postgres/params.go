package postgres

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/pgbackrest"
)

// The replication modes.
const (
	Sync   = "sync"   // a commit waits for one replica; without any the primary goes on alone
	Strict = "strict" // as Sync, but without any replica commits wait
	Async  = "async"  // commits wait for nobody
)

// What happens to data that has diverged from the primary's.
const (
	Rewind = "rewind" // pg_rewind; where that can not be done, a person is asked
	Copy   = "copy"   // pg_rewind, or else a new copy
	Manual = "manual" // a person is asked
)

// settings are a request's parsed parameters.
type settings struct {
	name        string // of the resource, without the number of an instance
	data        string
	bin         string // "" is found by the version of the data
	config      string // "" is found by the place of the data
	log         string
	port        string // "" is the one in the configuration
	user        string // of the system, and of the database: the server's owner
	replUser    string
	makesUser   bool
	replPass    string
	replCA      string // "" if the other servers' certificates are not verified
	passFile    string // holds replPass for the server and its programs
	replication string
	returns     string
	first       string
	stanza      string // of pgBackRest, or ""
	syncCount   int
	maxLag      uint64
	syncTimeout time.Duration // how long a replica may be silent before commits stop waiting for it

	neverSync, delayed []string // node names

	allowUntested bool // a newer version than the tested ones may start
}

const (
	defaultLag         = 16 << 20
	defaultSyncTimeout = 3 * time.Second
)

// read parses the parameters. Wrong ones get their defaults.
func read(values map[string]string) (settings, []agents.Problem) {
	r := params.Reader{Values: values}
	s := settings{
		user: cmp.Or(values["user"], "postgres"), replUser: cmp.Or(values["replication-user"], "replicator"), replPass: values["replication-password"],
		makesUser: r.Bool("make-replication-user", false),
		data:      replicated.DataFolder(&r, ""), bin: r.Path("bin", ""), config: r.Path("config", ""), log: r.Path("log", ""),
		first: values["first"], maxLag: defaultLag, replCA: r.Path("replication-ca", ""),
		neverSync: nodeList(values["never-synchronous"]), delayed: nodeList(values["delayed"]), stanza: values[pgbackrest.Parameter],
	}
	if values["data"] == "" {
		r.Missing("data", `the data directory, as in data = "/var/lib/postgresql/15/main"`)
	}
	s.replication = r.Word("replication", Sync, Async, Strict)
	if s.syncCount, _ = strconv.Atoi(cmp.Or(values["synchronous-replicas"], "1")); s.syncCount < 1 {
		r.Wrong("synchronous-replicas", "%q is not a number above 0", values["synchronous-replicas"])
		s.syncCount = 1
	}
	s.returns = r.Word("return", Rewind, Copy, Manual)
	s.syncTimeout = r.Duration("patience", defaultSyncTimeout)
	s.allowUntested = r.Bool(replicated.AllowUntested, false)
	s.port = r.PortNumber("port", "")
	if text := values["max-lag"]; text != "" {
		if n, ok := bytesize.Parse(text); ok {
			s.maxLag = n
		} else {
			r.Wrong("max-lag", "%q is not a size such as 16MB", text)
		}
	}
	return s, r.Problems
}

// debian splits a data folder as Debian's packages make it into version and name of the cluster.
var debian = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^/var/lib/postgresql/([0-9.]+)/([^/]+)$`) })

// version is that of the data, "" where there is none yet.
func (s *settings) version() string {
	if text, err := os.ReadFile(filepath.Join(s.data, "PG_VERSION")); err == nil {
		return strings.TrimSpace(string(text))
	}
	for _, m := range [][]string{debian().FindStringSubmatch(s.data), pgdgData().FindStringSubmatch(s.data), debianConfig().FindStringSubmatch(s.config)} {
		if m != nil {
			return m[1]
		}
	}
	return ""
}

// program is the path of one of PostgreSQL's programs: in the folder bin, or where the
// packages of Debian and Red Hat put a version, or in the usual places.
func (s *settings) program(name string) string {
	v := s.version()
	for _, dir := range []string{s.bin, "/usr/lib/postgresql/" + v + "/bin", "/usr/pgsql-" + v + "/bin", "/usr/local/pgsql/bin", "/usr/local/bin", "/usr/bin"} {
		if path := filepath.Join(dir, name); dir != "" && isFile(path) {
			return path
		}
		if dir != "" && dir == s.bin {
			return filepath.Join(dir, name)
		}
	}
	return name
}

// configFile is the server's own configuration, which ours includes.
func (s *settings) configFile() string {
	if s.config != "" {
		return s.config
	}
	if m := debian().FindStringSubmatch(s.data); m != nil {
		if path := filepath.Join("/etc/postgresql", m[1], m[2], "postgresql.conf"); isFile(path) {
			return path
		}
	}
	return filepath.Join(s.data, "postgresql.conf")
}

// logFiles is where the server's output goes until its configuration says otherwise.
func (s *settings) logFiles(cfg Config) (lasting, spare string) {
	path := s.ownLog(cfg)
	if _, err := os.Stat("/var/log/postgresql"); err == nil && s.debianName() != "" {
		path = "/var/log/postgresql/postgresql-" + s.debianName() + ".log"
	}
	return cmp.Or(s.log, s.linkedLog(), path), filepath.Join(cfg.RunDir, s.name+".log")
}

// ownLog is the log of a server that has no usual place for one.
func (s *settings) ownLog(cfg Config) string {
	return filepath.Join(cmp.Or(cfg.LogDir, cfg.RunDir), s.name+".log")
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
