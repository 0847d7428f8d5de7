package systemd

import (
	"context"
	"os"

	"github.com/godbus/dbus/v5"
)

// Restarting says whether systemd ends this very process only to start its unit again, as
// 'systemctl restart' does. The job has the type "restart" until the stop is over
// (org.freedesktop.systemd1(5)).
func (a *Agent) Restarting(ctx context.Context) bool {
	kind, pid := "", uint32(0)
	err := a.do(ctx, func(l *link) error {
		own, err := l.load(ctx, a.cfg.OwnUnit)
		if err != nil {
			return err
		}
		id, job, err := l.unitJob(ctx, own)
		if err != nil || id == 0 {
			return err
		}
		if err := l.read(ctx, own, interfaces[".service"], "MainPID", &pid); err != nil {
			return err
		}
		return l.read(ctx, job, jobIface, "JobType", &kind)
	})
	if err != nil {
		a.log.Debug("cannot determine whether the daemon's own unit is restarting", "unit", a.cfg.OwnUnit, "error", err)
	}
	return err == nil && kind == "restart" && int(pid) == os.Getpid()
}

// read is get into a variable of the property's type.
func (l *link) read(ctx context.Context, path dbus.ObjectPath, iface, property string, into any) error {
	v, err := l.get(ctx, path, iface, property)
	if err != nil {
		return err
	}
	return v.Store(into)
}
