package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// Up makes a lab and returns when it is ready. Each step is told. If ctx ends
// before, nothing is left of it.
func Up(ctx context.Context, o Options, tell func(string)) (*Status, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if os.Geteuid() != 0 {
		return nil, notRoot()
	}
	if missing := o.missing(); len(missing) > 0 {
		return nil, fail(api.Unavailable, "a lab %s", strings.Join(missing, "; it "))
	}
	if o.VM != nil {
		image, err := Image(ctx, o.VM.Packages, tell)
		if err != nil {
			return nil, err
		}
		o.VM.Image = image.Dir
	}
	place, err := placeOf(o.Name)
	if err != nil {
		return nil, err
	}
	left := place.exists()
	lock, err := place.lock()
	if err != nil {
		return nil, err
	}
	if lock == nil {
		return nil, fail(api.Exists, "lab %s already exists: see 'crm lab status%s', or choose a different name with --name", o.Name, named(o.Name))
	}
	defer lock.Close()
	if left {
		removed, err := place.clean()
		if err != nil {
			return nil, err
		}
		tell(fmt.Sprintf("an earlier lab %s had crashed: removed %s", o.Name, list(removed.What)))
		return Up(ctx, o, tell)
	}
	keeper, err := startKeeper(place, lock)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(string(place)))
	}
	if err := keeper.follow(ctx, place, o, tell); err != nil {
		return nil, err
	}
	client := newClient(place)
	defer client.Close()
	s, err := client.Status(ctx)
	if ctx.Err() == nil {
		return s, err
	}
	// The interrupt came too late for the keeper to notice. Down needs the lock.
	_ = lock.Close()
	return nil, Abandon(ctx, o.Name)
}

// Abandon removes a lab whose creation was interrupted, and returns the error to report.
func Abandon(ctx context.Context, name string) error {
	if _, err := Down(context.WithoutCancel(ctx), name); err != nil {
		return err
	}
	return interrupted(name)
}

func interrupted(name string) error {
	return fail(api.Unavailable, "interrupted: lab %s was removed completely", name)
}

// missing is what the lab would miss on this machine.
func (o *Options) missing() []string {
	missing := hosts.Missing(o.VM == nil)
	wanted := int64(len(o.Nodes)+1) * hosts.MemoryFor
	if o.VM != nil {
		missing = append(missing, o.VM.missing()...)
		wanted += int64(len(o.machines())*o.VM.Memory) << 20
	}
	for _, d := range o.Disks {
		wanted += int64(d.Size) << 20
		if _, err := exec.LookPath("mkfs." + d.Type); err != nil && d.Type != "" {
			reason := fmt.Sprintf("needs mkfs.%s for %s", d.Type, d.Path)
			if name, known := map[string]string{"ext4": "e2fsprogs", "xfs": "xfsprogs", "btrfs": "btrfs-progs"}[d.Type]; known {
				reason += ": run 'apt-get install " + name + "'"
			}
			missing = append(missing, reason)
		}
	}
	if _, err := os.Stat("/dev/loop-control"); err != nil && len(o.Disks) > 0 && o.VM == nil {
		missing = append(missing, "needs loop devices for its shared disks ('modprobe loop', or --disk none)")
	}
	// The hosts' disks are in memory.
	if has, err := hosts.FreeMemory(); err == nil && has < wanted {
		missing = append(missing, fmt.Sprintf("needs about %d MiB of memory for its hosts and their disks, but only %d MiB are free", wanted>>20, has>>20))
	}
	return missing
}

// starting is a keeper that makes its lab.
type starting struct {
	cmd    *exec.Cmd
	wanted io.WriteCloser // closed: nobody wants the lab any more
	events io.ReadCloser
}

// startKeeper starts this very program as 'crm lab keep'; see [Keep]. It is
// in the background, with the lab's lock.
func startKeeper(p place, lock *os.File) (*starting, error) {
	log, err := os.OpenFile(p.log(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, fmt.Errorf("the lab's log: %w", err)
	}
	defer log.Close()
	events, write, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer write.Close()
	cmd := exec.Command("/proc/self/exe", "lab", "keep", p.name())
	cmd.Args[0] = "crm"
	cmd.Dir = "/"
	cmd.Stdout, cmd.Stderr = log, log
	cmd.ExtraFiles = []*os.File{write, lock} // as eventsFile and lockFile
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	wanted, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("the lab's supervisor process: %w", err), events.Close())
	}
	return &starting{cmd, wanted, events}, nil
}

// follow reads what the keeper tells until the lab is ready.
func (s *starting) follow(ctx context.Context, p place, o Options, tell func(string)) error {
	defer s.events.Close()
	defer s.wanted.Close()
	if err := json.NewEncoder(s.wanted).Encode(o); err != nil {
		return fmt.Errorf("the lab's supervisor process: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = s.wanted.Close() })()
	for read := json.NewDecoder(s.events); ; {
		var e event
		err := read.Decode(&e)
		switch {
		case err == nil && e.Ready:
			return s.cmd.Process.Release()
		case err == nil && e.Error == nil:
			tell(e.Text)
			continue
		}
		werr := s.cmd.Wait()
		switch {
		case ctx.Err() != nil:
			return interrupted(o.Name)
		case e.Error != nil:
			return e.Error
		}
		return fail(api.Unavailable, "the lab's supervisor process has exited (%v): see %s, and clean up with 'crm lab down%s'", werr, p.log(), named(o.Name))
	}
}
