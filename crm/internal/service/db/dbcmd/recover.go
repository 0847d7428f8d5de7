package dbcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/pgbackrest"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// parseTime accepts RFC 3339 and PostgreSQL's format. A time without a zone is local.
func parseTime(text string) (time.Time, error) {
	for _, zone := range []string{"", "Z07", "Z07:00"} {
		if at, err := time.ParseInLocation(time.DateTime+zone, strings.Replace(text, "T", " ", 1), time.Local); err == nil {
			return at, nil
		}
	}
	return time.Time{}, exit.Errorf(exit.Usage, "--time %q is not a time such as '2027-03-01 14:30:00' or '2027-03-01 14:30:00+01'", text)
}

// recoverBackup recovers the repository to --time in a new directory, while the database keeps running.
func (c *change) recoverBackup(ctx context.Context, name string) (dir string, err error) {
	until, err := parseTime(c.time)
	if err != nil {
		return "", err
	}
	params, err := c.localParams(ctx, name)
	if err != nil {
		return "", err
	}
	who, credential, err := program.Account(cmp.Or(params["user"], "postgres"))
	if err != nil {
		return "", err
	}
	data := filepath.Clean(params["data"])
	if tablespaces, _ := os.ReadDir(data + "/pg_tblspc"); len(tablespaces) > 0 {
		return "", exit.Errorf(exit.Usage, "--time cannot recover tablespaces beside the running ones: stop %s, recover the backup in place with 'pgbackrest restore --delta', and omit --time", name)
	}
	version, _ := os.ReadFile(data + "/PG_VERSION") // the path has the version too, in Debian's layout
	major := cmp.Or(strings.TrimSpace(string(version)), filepath.Base(filepath.Dir(data)))
	if dir, err = os.MkdirTemp(filepath.Dir(data), filepath.Base(data)+".recovered-"); err != nil {
		return "", err
	}
	if credential != nil {
		err = os.Lchown(dir, int(credential.Uid), int(credential.Gid))
	}
	repository := pgbackrest.Repository{Stanza: params[pgbackrest.Parameter], Run: func(ctx context.Context, path string, args ...string) (string, error) {
		cmd := exec.CommandContext(ctx, path, args...)
		cmd.Dir, cmd.Env, cmd.SysProcAttr = "/", []string{"PATH=" + os.Getenv("PATH"), "HOME=" + who.HomeDir}, &syscall.SysProcAttr{Credential: credential}
		out, err := cmd.CombinedOutput()
		if err != nil {
			err = fmt.Errorf("%s: %w: %s", filepath.Base(path), err, plain.LastLines(string(out), 3))
		}
		return string(out), err
	}}
	if err == nil {
		err = repository.Recover(ctx, pgbackrest.Recovery{
			Dir: dir, Until: until, Progress: c.app.Note,
			Config: cmp.Or(params["config"], existing(strings.Replace(data, "/var/lib/postgresql/", "/etc/postgresql/", 1)+"/postgresql.conf", data), dir+"/postgresql.conf"),
			PgCtl:  filepath.Join(cmp.Or(params["bin"], existing("/usr/lib/postgresql/"+major+"/bin", data), existing("/usr/pgsql-"+major+"/bin", data)), "pg_ctl"),
		})
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("%s is unchanged: %w", name, err), os.RemoveAll(dir))
	}
	return dir, nil
}

// existing returns a path if it exists outside the data directory, and otherwise "".
func existing(path, data string) string {
	if _, err := os.Stat(path); err != nil || filepath.Dir(path) == data {
		return ""
	}
	return path
}

// localParams returns the parameters of a database that has a repository, if this command runs on the chosen node.
func (c *change) localParams(ctx context.Context, name string) (map[string]string, error) {
	cluster, err := c.app.API().Cluster(ctx)
	if err != nil {
		return nil, err
	}
	if cluster.Self != c.req.Node {
		return nil, exit.Errorf(exit.Usage, "--time recovers the backup on this machine: run the command on %s", c.req.Node)
	}
	cfg, err := configure.PresentPolicy(ctx, c.app)
	if err != nil {
		return nil, err
	}
	r := state.FindResource(cfg, name)
	if r == nil {
		return nil, exit.Errorf(exit.NoSuchObject, "there is no database %s: see 'crm db status'", name)
	}
	if params, _ := policy.NewEvaluator(cfg).Primitive(r); params[pgbackrest.Parameter] != "" {
		return params, nil
	}
	return nil, exit.Errorf(exit.Usage, "--time needs a PostgreSQL database with the parameter %s", pgbackrest.Parameter)
}
