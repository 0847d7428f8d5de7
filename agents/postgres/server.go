package postgres

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

type owner = replicated.Owner

// ownerOf is the system's user who runs the server.
func ownerOf(name string) (owner, error) {
	o, err := replicated.OwnerOf(name)
	o.Env = []string{"PGCONNECT_TIMEOUT=5"}
	return o, err
}

// running is a server that lives.
type running struct {
	pid    int
	data   string
	port   string
	socket string // folder of its socket; "" where it has none
	status string // "starting", "stopping", "ready" or "standby"
}

// look finds the server of a data folder, by the file that it keeps there; nil when none
// runs. The file outlives a crash, and another process may have its number by then: a
// server's working folder is its data.
func look(data string) (*running, error) {
	text, err := os.ReadFile(filepath.Join(data, "postmaster.pid"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	lines := append(strings.Split(string(text), "\n"), make([]string, 8)...)
	pid, err := strconv.Atoi(strings.TrimSpace(lines[0]))
	if err != nil {
		return nil, nil // it is being written, or was cut short by a crash
	}
	if st, err := proc.Read(pid); err != nil || st.Dead() {
		return nil, nil
	}
	if at, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)); err == nil {
		if real, err := filepath.EvalSymlinks(data); err != nil || strings.TrimSuffix(at, " (deleted)") != real {
			return nil, nil
		}
	}
	return &running{pid: pid, data: data, port: strings.TrimSpace(lines[3]), socket: strings.TrimSpace(lines[4]), status: strings.TrimSpace(lines[7])}, nil
}

// young finds a server that was launched a moment ago, and has not written its file yet.
func young(data string) (*running, error) {
	all, err := proc.All()
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		if p.Session != p.PID || p.Dead() || !proc.SameNamespace(p.PID) {
			continue
		}
		if strings.Contains(strings.Join(proc.Arguments(p.PID), "\x00"), "\x00-D\x00"+data+"\x00-c\x00config_file=") {
			return &running{pid: p.PID, data: data}, nil
		}
	}
	return nil, nil
}

// launch starts the server and returns at once. It outlives this program. ended tells
// how it ended, if it does while this program lives.
func (a *Agent) launch(ctx context.Context, s settings, args ...string) (ended <-chan error, err error) {
	o, err := s.readyOwner(ctx)
	if err != nil {
		return nil, err
	}
	if err := forgetOld(s.data); err != nil {
		return nil, err
	}
	args = append([]string{"-D", s.data, "-c", "config_file=" + a.ownConfig(s)}, args...)
	log := replicated.LogFromNow(logfile.Choose(s.logFiles(a.cfg)))
	a.holds.Of(s.name).logged.Store(log.From)
	return o.Launch(log.Path, s.program("postgres"), args...)
}

// forgetOld removes the file of a server that died, for the kernel may have given its number
// to another process, and a server would not start beside that one.
func forgetOld(data string) error {
	r, err := look(data)
	if err != nil || r != nil {
		return err
	}
	if err := os.Remove(filepath.Join(data, "postmaster.pid")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// control is what pg_controldata says of data at rest.
type control struct {
	system   string // system identifier
	state    string // "shut down", "in production", "shut down in recovery", "in archive recovery" …
	timeline uint64
	end      position // of the last checkpoint record
	limits   [len(limits)]int
}

// wasPrimary says whether the data was last written by a primary.
func (c control) wasPrimary() bool {
	return c.state == "shut down" || c.state == "in production" || c.state == "in crash recovery" || c.state == "shutting down"
}

// sign is a file that each database has. pg_basebackup writes it last.
const sign = "global/pg_control"

// hasData says whether there is a database in the folder.
func hasData(data string) bool { return isFile(filepath.Join(data, sign)) }

func (s *settings) control(ctx context.Context) (control, error) {
	o, err := ownerOf(s.user)
	if err != nil {
		return control{}, err
	}
	c := o.Command(ctx, s.program("pg_controldata"), s.data)
	c.Env = append(c.Env, "LC_ALL=C", "LANGUAGE=C")
	out, err := c.CombinedOutput()
	if err != nil {
		return control{}, fmt.Errorf("pg_controldata: %w: %s", err, plain.LastLines(string(out), 2))
	}
	if strings.Contains(string(out), "CRC checksum does not match") { // it prints the garbage all the same
		return control{}, fmt.Errorf("pg_controldata: %s has a wrong checksum", filepath.Join(s.data, sign))
	}
	return parseControl(string(out))
}

func parseControl(text string) (control, error) {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(line, ":"); ok {
			values[name] = strings.TrimSpace(value)
		}
	}
	c := control{system: values["Database system identifier"], state: values["Database cluster state"]}
	for i, l := range limits {
		c.limits[i], _ = strconv.Atoi(values[l.label]) // one that is missing asks for nothing
	}
	var err1, err2 error
	c.timeline, err1 = strconv.ParseUint(values["Latest checkpoint's TimeLineID"], 10, 32)
	c.end, err2 = parsePosition(values["Latest checkpoint location"])
	if c.system == "" || c.state == "" || errors.Join(err1, err2) != nil {
		return control{}, fmt.Errorf("cannot parse the output of pg_controldata: %s", plain.LastLines(text, 3))
	}
	return c, nil
}

// position is a place in the write-ahead log (pg_lsn).
type position uint64

func parsePosition(text string) (position, error) {
	high, low, ok := strings.Cut(text, "/")
	h, err1 := strconv.ParseUint(high, 16, 32)
	l, err2 := strconv.ParseUint(low, 16, 32)
	if !ok || errors.Join(err1, err2) != nil {
		return 0, fmt.Errorf("%q is not a valid WAL position", text)
	}
	return position(h<<32 | l), nil
}

func (p position) String() string { return fmt.Sprintf("%X/%X", uint64(p)>>32, uint32(p)) }
