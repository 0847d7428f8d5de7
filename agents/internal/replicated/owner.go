package replicated

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/nss"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Owner is the system's user who runs a server.
type Owner struct {
	Name     string
	UID, GID uint32
	Env      []string // extra environment for the database's programs

	Mark program.Mark // for the programs that write to the data; a stop ends them
	Unit program.Unit // by which the package would run the server

	groups []uint32
	home   string
}

// OwnerOf finds a user by name.
func OwnerOf(name string) (Owner, error) {
	u, err := nss.User(name)
	if errors.Is(err, nss.ErrNotFound) {
		return Owner{}, fmt.Errorf("there is no user %q on this node", name)
	} else if err != nil {
		return Owner{}, err
	}
	uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
	gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
	if errors.Join(err1, err2) != nil {
		return Owner{}, fmt.Errorf("user %q has no numeric ID", name)
	}
	o := Owner{Name: name, UID: uint32(uid), GID: uint32(gid), home: u.HomeDir}
	o.groups = nss.GroupIDs(u) // such as ssl-cert, whose key the server reads
	return o, nil
}

// Command is a program of the database's, run as its owner in a session of its own.
func (o Owner) Command(ctx context.Context, path string, args ...string) *program.Cmd {
	c := program.Command(ctx, path, args...)
	c.Dir = "/"
	c.Env = append([]string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + o.home, "USER=" + o.Name, "LC_ALL=C.UTF-8"}, o.Env...)
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	c.WaitDelay = 2 * time.Second
	if os.Getuid() == 0 {
		c.SysProcAttr.Credential = &syscall.Credential{Uid: o.UID, Gid: o.GID, Groups: o.groups}
	}
	return c
}

// Tell runs a program to its end. If it fails, the error holds its output.
func (o Owner) Tell(ctx context.Context, path string, args ...string) (string, error) {
	how := program.Ordinary()
	how.Mark = o.Mark
	c := o.Command(ctx, path, args...)
	c.Starter = how.Launch
	out, err := c.CombinedOutput()
	text := strings.TrimSpace(string(out))
	if err != nil {
		return text, fmt.Errorf("%s: %w: %s", filepath.Base(path), err, plain.LastLines(text, 3))
	}
	return text, nil
}

// Own gives a file or folder to the owner.
func (o Owner) Own(path string) error {
	if os.Getuid() != 0 {
		return nil
	}
	return os.Chown(path, int(o.UID), int(o.GID))
}

// MakeDirsOf creates the missing directories of sockets and PID files, as the package's unit would.
func (o Owner) MakeDirsOf(files ...string) (err error) {
	for _, file := range files {
		if dir := filepath.Dir(file); filepath.IsAbs(dir) && os.Mkdir(dir, 0o755) == nil {
			err = errors.Join(err, os.Chmod(dir, 0o755), o.Own(dir))
		}
	}
	return err
}

// Launch starts a server and returns at once. The server outlives this program, and its output goes to a file. ended
// reports its exit, if this program still runs then.
func (o Owner) Launch(log, server string, args ...string) (ended <-chan error, err error) {
	flags := os.O_APPEND | os.O_WRONLY
	if dir := new(syscall.Stat_t); syscall.Stat(filepath.Dir(log), dir) == nil && int(dir.Uid) != os.Getuid() {
		flags |= syscall.O_NOFOLLOW // the folder's owner could point a link at any file
	}
	// With fs.protected_regular, even root cannot use O_CREAT on another user's file in a sticky directory,
	// such as Debian's /var/log/postgresql.
	f, err := os.OpenFile(log, flags, 0)
	if errors.Is(err, os.ErrNotExist) {
		f, err = os.OpenFile(log, flags|os.O_CREATE, 0o640)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if os.Getuid() == 0 {
		if err := f.Chown(int(o.UID), -1); err != nil {
			return nil, err
		}
	}
	c := o.Command(context.Background(), server, args...)
	c.Stdout, c.Stderr = f, f
	how := o.Unit.Settings()
	how.Mark = o.Mark
	c.Starter = how.Launch
	if err := c.Start(); err != nil {
		return nil, err
	}
	done := make(chan error, 1)
	go func() { done <- c.Wait() }()
	return done, nil
}

// EndedAtOnce is the failure of a start whose server exited. how is the exit that [Owner.Launch] reported; a clean exit
// means that another program stopped it.
func EndedAtOnce(how error, lastWords string) error {
	if how == nil {
		return errors.New("another program shut the server down during startup: check whether a systemd unit or a script is still managing the server")
	}
	return fmt.Errorf("the server exited immediately (%w): %s", how, lastWords)
}
