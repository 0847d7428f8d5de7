package postgres

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"

	"github.com/holdfast-ha/holdfast/internal/program"
)

// Packages do more than run the program postgres: see pg_ctlcluster(1) on Debian, and postgresql.service on Red Hat.
// The agent does the same, so that a server which its package can start also starts in the cluster.

var (
	debianConfig = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^/etc/postgresql/([0-9.]+)/([^/]+)/postgresql\.conf$`)
	})
	pgdgData = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^/var/lib/pgsql/([0-9.]+)/[^/]+$`) })
)

// packageRun is the packages' folder for sockets. It is in memory, so a boot removes the folders in it.
const packageRun = "/run/postgresql"

// debianName is Debian's name of the server, such as "15-main", or "".
func (s *settings) debianName() string {
	for _, m := range [][]string{debianConfig().FindStringSubmatch(s.configFile()), debian().FindStringSubmatch(s.data)} {
		if m != nil {
			return m[1] + "-" + m[2]
		}
	}
	return ""
}

// packageUnit is the unit that would run this server without the cluster: Debian's, the PostgreSQL project's for RHEL, or RHEL's own.
func (s *settings) packageUnit() program.Unit {
	names := []string{"postgresql-" + s.version() + ".service", "postgresql.service"}
	if name := s.debianName(); name != "" {
		names = []string{"postgresql@" + name + ".service"}
	}
	return program.Unit{Names: names, Packaged: "OOMScoreAdjust=-900"}
}

// besideConfig is the path of another file of Debian's configuration, "" if the configuration is in the data folder.
func (s *settings) besideConfig(name string) string {
	if dir := filepath.Dir(s.configFile()); dir != s.data {
		return filepath.Join(dir, name)
	}
	return ""
}

// packageDefaults are the settings that pg_ctlcluster gives unless the configuration has them.
func (s *settings) packageDefaults() (defaults [][2]string) {
	if !debianConfig().MatchString(s.configFile()) {
		return nil
	}
	for _, file := range [][2]string{{"hba_file", s.besideConfig("pg_hba.conf")}, {"ident_file", s.besideConfig("pg_ident.conf")}} {
		if isFile(file[1]) {
			defaults = append(defaults, file)
		}
	}
	return defaults
}

// readyOwner makes what a server needs besides its data, and returns its user with the server's environment.
func (s *settings) readyOwner(ctx context.Context) (owner, error) {
	o, err := s.writer()
	if err != nil {
		return o, err
	}
	s.makeFolders(ctx, o)
	o.Unit = s.packageUnit()
	o.Env = append(o.Env, "PGDATA="+s.data, "PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj") // only the postmaster is spared when memory runs out
	if path := s.besideConfig("environment"); isFile(path) {
		text, err := o.Tell(ctx, "cat", path) // that user can replace the file by a link, so root does not read it
		if err != nil {
			return o, err
		}
		o.Env = append(o.Env, environment(text)...)
	}
	return o, nil
}

// environment reads Debian's file of that name.
func environment(text string) (env []string) {
	for line := range strings.Lines(text) {
		name, value := parseSetting(line)
		if name == "LANG" || strings.HasPrefix(name, "LC_") {
			env = append([]string{"LC_ALL="}, env...) // the agent's default would override it
		}
		if name != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// makeFolders makes the folders that the configuration names and a boot may have removed. The server
// names one that could not be made.
func (s *settings) makeFolders(ctx context.Context, o owner) {
	makeOne := func(path, mode string) {
		if _, err := os.Stat(path); err == nil || !filepath.IsAbs(path) {
			return
		}
		if inPackageRun(path) { // elsewhere root would give that user any folder that it writes into the configuration
			for _, dir := range []string{packageRun, path} {
				if os.Mkdir(dir, 0o755) == nil {
					_ = os.Lchown(dir, int(o.UID), int(o.GID))
				}
			}
		}
		_, _ = o.Tell(ctx, "install", "-d", "-m", mode, path)
	}
	for path := range strings.SplitSeq(cmp.Or(s.setting("unix_socket_directories"), packageRun), ",") {
		makeOne(filepath.Clean(strings.Trim(path, `" `)), "2775")
	}
	makeOne(filepath.Dir(s.setting("external_pid_file")), "2775")
	makeOne(filepath.Clean(s.setting("stats_temp_directory")), "0750") // up to version 14
}

// inPackageRun says whether a clean path is packageRun, or directly in it.
func inPackageRun(path string) bool {
	path = strings.TrimPrefix(path, "/var")
	return path == packageRun || filepath.Dir(path) == packageRun
}

// canMake says whether a start would make a folder that is missing.
func (s *settings) canMake(path string) bool {
	if path = filepath.Clean(path); inPackageRun(path) {
		return true
	}
	var parent syscall.Stat_t
	if syscall.Stat(filepath.Dir(path), &parent) != nil {
		return s.canMake(filepath.Dir(path))
	}
	return parent.Mode&0o002 != 0 || s.isOwner(parent.Uid)
}

func (s *settings) isOwner(uid uint32) bool {
	o, err := ownerOf(s.user)
	return err == nil && o.UID == uid
}

// linkedLog is the file to which Debian's link "log" points, or "". It counts only if it belongs to the server's user,
// who can change the link.
func (s *settings) linkedLog() string {
	link := s.besideConfig("log")
	path, err := filepath.EvalSymlinks(link)
	var file syscall.Stat_t
	if link == "" || err != nil || !isFile(path) || syscall.Stat(path, &file) != nil || !s.isOwner(file.Uid) {
		return ""
	}
	return path
}

// unusedOptions is the remark on server options in Debian's pg_ctl.conf, or "". The agent does not run pg_ctl.
func (s *settings) unusedOptions() string {
	options, place := findSetting(s.besideConfig("pg_ctl.conf"), "pg_ctl_options", 0)
	for word := range strings.FieldsSeq(options) {
		if strings.HasPrefix(word, "-o") || strings.HasPrefix(word, "--options") {
			return place + ": the cluster does not pass these options to the server: write them into postgresql.conf"
		}
	}
	return ""
}
