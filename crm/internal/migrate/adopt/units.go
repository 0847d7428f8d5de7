package adopt

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// units are in the order in which they stop.
var units = []string{"pacemaker.service", "corosync.service"}

// companions stop with Pacemaker or Corosync, and are of no use without them.
var companions = []string{"corosync-qdevice.service", "corosync-notifyd.service", "crm_mon.service"}

func dropIn(unit string) string { return "/etc/systemd/system/" + unit + ".d/holdfast-adopt.conf" }

// blocked reports whether Pacemaker is kept from starting.
func (p *Pacemaker) blocked() (bool, error) {
	_, err := os.Stat(p.path(dropIn(units[0])))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// block keeps Pacemaker and Corosync from starting, at boot and by hand.
//
// It does not mask them. A masked unit loses KillMode=process, and its stop would kill the
// servers that OCF agents have started in Pacemaker's cgroup.
func (p *Pacemaker) block(ctx context.Context) error {
	for _, unit := range units {
		path := p.path(dropIn(unit))
		text := "# Holdfast manages this node. 'crm cluster adopt --back' removes this file.\n[Unit]\nConditionPathExists=!" + dropIn(unit) + "\n"
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := writeDurably(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return p.do(ctx, "systemctl", "daemon-reload")
}

// unblock frees Pacemaker last, because blocked looks at that unit.
func (p *Pacemaker) unblock(ctx context.Context) error {
	for _, unit := range slices.Backward(units) {
		path := p.path(dropIn(unit))
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		_ = os.Remove(filepath.Dir(path)) // fails if it has other drop-ins
	}
	return p.do(ctx, "systemctl", "daemon-reload")
}

// stop returns nil only if both units are down.
func (p *Pacemaker) stop(ctx context.Context) error {
	for _, unit := range units {
		if err := p.do(ctx, "systemctl", "stop", unit); err != nil {
			return err
		}
		now, err := p.property(ctx, unit, "ActiveState")
		if err != nil {
			return err
		}
		if now != "inactive" && now != "failed" {
			return fmt.Errorf("%s is still %s: see 'journalctl -u %s'", unit, now, unit)
		}
	}
	return nil
}

func (p *Pacemaker) start(ctx context.Context) error {
	return p.do(ctx, "systemctl", append([]string{"start"}, units...)...)
}

func (p *Pacemaker) property(ctx context.Context, unit, names string) (string, error) {
	out, err := p.Run(ctx, "systemctl", "show", "--value", "--property="+names, unit)
	return strings.TrimSpace(string(out)), err
}

// surveyUnits finds what would stop on this node together with Pacemaker.
func (p *Pacemaker) surveyUnits(ctx context.Context, s *Survey) error {
	mode, err := p.property(ctx, units[0], "KillMode")
	if err != nil {
		return err
	}
	if mode != "process" && mode != "none" {
		s.refuse("%s has KillMode=%s, so stopping the unit would kill the services that it has started: set KillMode=process", units[0], mode)
	}
	seen := slices.Concat(units, companions)
	for _, unit := range units {
		dependents, err := p.property(ctx, unit, "RequiredBy,BoundBy,ConsistsOf")
		if err != nil {
			return err
		}
		for other := range strings.FieldsSeq(dependents) {
			if slices.Contains(seen, other) {
				continue
			}
			seen = append(seen, other)
			if now, err := p.property(ctx, other, "ActiveState"); err != nil {
				return err
			} else if now == "active" {
				s.refuse("%s runs on this node and would stop with %s: stop it, or remove that dependency", other, unit)
			}
		}
	}
	return nil
}
