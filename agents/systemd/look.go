package systemd

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/godbus/dbus/v5"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"golang.org/x/sys/unix"
)

// unit is where systemd keeps a unit.
type unit struct {
	name string          // as configured
	id   string          // its main name, when name is an alias
	path dbus.ObjectPath // its object
}

// snapshot is what systemd says of a unit at one moment.
type snapshot struct {
	Load, LoadError string // "loaded"; or "not-found", "masked", "error", "bad-setting" and why
	Active, Sub     string // "active", "running"
	Condition       bool   // false when a Condition…= or Assert…= kept it from starting
	Result          string // "success", or how it failed; "" for types without one
	MainPID         int    // of a service; 0 for none
	ExitCode        int    // of the main process: CLD_EXITED, CLD_KILLED, CLD_DUMPED
	ExitStatus      int    // exit status or signal
	Restarts        int    // by systemd
	Invocation      string // changes with each start
	Job             uint32 // what systemd is about to do with the unit; 0 for nothing
}

// up says that the unit is started.
func (s snapshot) up() bool {
	return s.Active == "active" || s.Active == "reloading" || s.Active == "refreshing"
}

// moving says that the unit is on its way up or down.
func (s snapshot) moving() bool { return s.Active == "activating" || s.Active == "deactivating" }

// down says that nothing of the unit runs.
func (s snapshot) down() bool { return s.Active == "inactive" || s.Active == "failed" }

// between says that nothing of the unit runs, but a job waits: somebody restarts it.
func (s snapshot) between() bool { return s.down() && s.Job != 0 }

// String is the state as systemctl shows it.
func (s snapshot) String() string { return s.Active + " (" + s.Sub + ")" }

// missingUnit is the error for a unit that cannot be run on this node.
type missingUnit struct{ name, why string }

func (e *missingUnit) Error() string { return fmt.Sprintf("unit %s %s", e.name, e.why) }

// load makes the manager load a unit and says where it is. It succeeds for
// names without a unit file; LoadState tells.
func (l *link) load(ctx context.Context, name string) (dbus.ObjectPath, error) {
	c, err := l.call(ctx, managerPath, managerIface+".LoadUnit", name)
	if err != nil {
		return "", err
	}
	var path dbus.ObjectPath
	return path, c.Store(&path)
}

// keepLoaded makes systemd keep a unit in memory until release is called. Otherwise systemd reads an inactive unit
// and all its dependencies from disk again for each queried property. A failure only costs that time.
func (a *Agent) keepLoaded(ctx context.Context, name string) (release func()) {
	l, err := a.connect(ctx, handshake)
	send := func(method string) {
		if err == nil && l.bus { // systemd tracks references by the client's name on the bus
			l.conn.Object(busName, managerPath).Go(managerIface+method, dbus.FlagNoAutoStart|dbus.FlagNoReplyExpected, nil, name)
		}
	}
	send(".RefUnit")
	return func() { send(".UnrefUnit") }
}

// sight is a unit's state from one short query of the manager. It is a snapshot, so it proves only what does not change
// by itself: that nothing of the unit runs, and that no job is queued for it.
type sight struct {
	Load, Active string
	Job          uint32 // 0 for none
}

// idle says that nothing of the unit runs and nothing is about to start it.
func (s sight) idle() bool { return snapshot{Active: s.Active}.down() && s.Job == 0 }

// find loads a unit, and says its main name and how it is.
func (a *Agent) find(ctx context.Context, name string) (u unit, now sight, err error) {
	err = a.do(ctx, func(l *link) error {
		u, now, err = l.find(ctx, name)
		return err
	})
	return u, now, err
}

func (l *link) find(ctx context.Context, name string) (unit, sight, error) {
	units, sights, err := l.findAll(ctx, []string{name})
	if err != nil {
		return unit{}, sight{}, err
	}
	return units[0], sights[0], nil
}

// findAll asks for everything in one call: a unit that is to run again soon waits for each.
// The manager loads what it has not in memory, and answers for aliases with the main name.
func (l *link) findAll(ctx context.Context, names []string) (units []unit, sights []sight, err error) {
	if len(names) == 0 {
		return nil, nil, nil
	}
	c, err := l.call(ctx, managerPath, managerIface+".ListUnitsByNames", names)
	if err != nil {
		return nil, nil, err
	}
	var found []struct {
		ID, Description, Load, Active, Sub, Following string
		Path                                          dbus.ObjectPath
		Job                                           uint32
		JobType                                       string
		JobPath                                       dbus.ObjectPath
	}
	if err := c.Store(&found); err != nil {
		return nil, nil, err
	}
	if len(found) != len(names) {
		return nil, nil, fmt.Errorf("systemd returned %d units for %s", len(found), strings.Join(names, ", "))
	}
	for i, f := range found {
		units, sights = append(units, unit{name: names[i], id: f.ID, path: f.Path}), append(sights, sight{f.Load, f.Active, f.Job})
	}
	return units, sights, nil
}

// get reads one property.
func (l *link) get(ctx context.Context, path dbus.ObjectPath, iface, name string) (dbus.Variant, error) {
	var v dbus.Variant
	c, err := l.call(ctx, path, propsIface+".Get", iface, name)
	if err != nil {
		return v, err
	}
	return v, c.Store(&v)
}

// property is one property to read, and where to put it.
type property struct {
	iface, name string
	into        any
}

// getAll reads properties, and reconnects if necessary.
func (a *Agent) getAll(ctx context.Context, path dbus.ObjectPath, wanted []property) error {
	return a.do(ctx, func(l *link) error { return l.getAll(ctx, path, wanted) })
}

// getAll reads several properties at the price of one round trip. What a unit
// type or an older systemd does not have stays as it is.
func (l *link) getAll(ctx context.Context, path dbus.ObjectPath, wanted []property) error {
	obj := l.conn.Object(busName, path)
	calls := make([]*dbus.Call, len(wanted))
	for i, p := range wanted {
		calls[i] = obj.GoWithContext(ctx, propsIface+".Get", dbus.FlagNoAutoStart, make(chan *dbus.Call, 1), p.iface, p.name)
	}
	var first error
	for i, c := range calls {
		if err := notify.Wait(ctx, c.Done); err != nil {
			return err
		}
		err := c.Err
		if err == nil {
			var v dbus.Variant
			if err = c.Store(&v); err == nil {
				err = dbus.Store([]any{v.Value()}, wanted[i].into)
			}
		}
		if err != nil && first == nil && !unknownProperty(err) {
			first = fmt.Errorf("property %s: %w", wanted[i].name, err)
		}
	}
	return first
}

func unknownProperty(err error) bool {
	var e dbus.Error
	return errors.As(err, &e) && (e.Name == "org.freedesktop.DBus.Error.UnknownProperty" || e.Name == "org.freedesktop.DBus.Error.UnknownInterface")
}

// look asks for the state of a unit.
func (a *Agent) look(ctx context.Context, u unit) (snapshot, error) {
	var s snapshot
	err := a.do(ctx, func(l *link) (err error) {
		s, err = l.look(ctx, u)
		return err
	})
	return s, err
}

// look reads until nothing changed in between: the properties come one by one.
// Only a unit that never rests is taken as it was read last.
func (l *link) look(ctx context.Context, u unit) (s snapshot, err error) {
	for range 5 {
		var changes [2]uint64
		if s, changes, err = l.lookOnce(ctx, u); err != nil || changes[0] == changes[1] {
			break
		}
	}
	return s, err
}

// lookOnce reads a unit's state, and before and after it the time of the
// unit's last change.
func (l *link) lookOnce(ctx context.Context, u unit) (s snapshot, changes [2]uint64, err error) {
	const changed = "StateChangeTimestampMonotonic"
	s = snapshot{Condition: true}
	var loadError struct{ Name, Text string }
	var job struct {
		ID   uint32
		Path dbus.ObjectPath
	}
	assert := true
	var invocation []byte
	var pid, restarts uint32
	var code, status int32
	wanted := []property{
		{unitIface, changed, &changes[0]},
		{unitIface, "LoadState", &s.Load},
		{unitIface, "LoadError", &loadError},
		{unitIface, "ActiveState", &s.Active},
		{unitIface, "SubState", &s.Sub},
		{unitIface, "ConditionResult", &s.Condition},
		{unitIface, "AssertResult", &assert},
		{unitIface, "InvocationID", &invocation},
		{unitIface, "Job", &job},
	}
	if iface, ok := interfaces[suffixOf(u.id)]; ok {
		wanted = append(wanted, property{iface, "Result", &s.Result})
		if suffixOf(u.id) == ".service" {
			wanted = append(wanted,
				property{iface, "MainPID", &pid},
				property{iface, "ExecMainCode", &code},
				property{iface, "ExecMainStatus", &status},
				property{iface, "NRestarts", &restarts})
		}
	}
	wanted = append(wanted, property{unitIface, changed, &changes[1]})
	if err := l.getAll(ctx, u.path, wanted); err != nil {
		return s, changes, err
	}
	s.Invocation = hex.EncodeToString(invocation)
	s.LoadError, s.Job = loadError.Text, job.ID
	s.Condition = s.Condition && assert
	s.MainPID, s.Restarts, s.ExitCode, s.ExitStatus = int(pid), int(restarts), int(code), int(status)
	return s, changes, nil
}

// await looks at a unit until accept is satisfied or ctx ends; it returns what
// it saw last. Between looks it waits for the unit to change.
func (a *Agent) await(ctx context.Context, u unit, accept func(snapshot) bool) (snapshot, error) {
	s, err := a.look(ctx, u)
	if err != nil || accept(s) {
		return s, err
	}
	return a.awaitChange(ctx, u, accept)
}

// awaitChange is await for a unit of which it is known that it changes now.
func (a *Agent) awaitChange(ctx context.Context, u unit, accept func(snapshot) bool) (s snapshot, err error) {
	sub, err := a.subscribe(ctx, u)
	if err != nil {
		return s, err
	}
	defer a.unsubscribe(sub)
	for {
		now, err := a.look(ctx, u)
		if err != nil {
			return s, err
		}
		if s = now; accept(s) {
			return s, nil
		}
		if err := notify.Wait(ctx, sub.dirty); err != nil {
			return s, err
		}
	}
}

// unusable says why a unit cannot be started, or nil.
func unusable(u unit, s snapshot) error {
	switch s.Load {
	case "not-found":
		return &missingUnit{u.name, "is not installed on this node"}
	case "masked":
		return fmt.Errorf("unit %s is masked; unmask it with: systemctl unmask %s", u.name, u.name)
	case "error", "bad-setting":
		return fmt.Errorf("unit %s cannot be loaded (%s): %s", u.name, s.Load, s.LoadError)
	}
	return nil
}

// processGone says whether a process has ended, also when nobody reaped it yet.
func processGone(pid int) bool {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return errors.Is(err, unix.ESRCH)
	}
	defer unix.Close(fd)
	n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return n > 0
}
