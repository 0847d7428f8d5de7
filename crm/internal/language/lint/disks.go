package lint

import (
	"path"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/policy"
)

// Disk is a device that one machine at a time may mount, and the resource that mounts it; or a
// systemd unit, which has other names too, and may be a mount.
type Disk struct {
	Resource string // the primitive
	Top      string // the outermost resource that it is a part of: one machine runs all of that
	Name     string // of the device or unit, as written
	Path     string // that the name stands for: "/dev/disk/by-uuid/…" for "UUID=…"
	Pos      policy.Pos
	Slots    bool // the resource is a fence device that keeps SBD slots on it
}

// IsUnit says whether a name is that of a unit. Devices are paths or tags: "/dev/sdb", "LABEL=data".
func (d Disk) IsUnit() bool { return strings.HasPrefix(d.Path, unitPrefix) }

// IsMount says whether it is a unit that mounts a device, which the members of a group may share.
func (d Disk) IsMount() bool { return d.IsUnit() && strings.HasSuffix(d.Path, ".mount") }

// Disks lists them. Only a node can tell whether two names mean one device.
func Disks(of *policy.Config, owner agents.Owner) (out []Disk) {
	if of == nil {
		return nil
	}
	c := index(Input{Config: of})
	for _, p := range c.primitives {
		claims, _ := p.declaredClaims(owner)
		for _, cl := range claims {
			if path, ok := strings.CutPrefix(cl.key, devicePrefix); ok {
				out = append(out, Disk{Resource: p.ID, Top: p.top.ID, Name: withTag(p.params[cl.param]), Path: path, Pos: p.at(cl.param)})
			} else if name, ok := strings.CutPrefix(cl.key, unitPrefix); ok {
				unit := Disk{Resource: p.ID, Top: p.ID, Name: name, Path: cl.key, Pos: p.at(cl.param)}
				if unit.IsMount() {
					unit.Top = p.top.ID
				}
				out = append(out, unit)
			}
		}
	}
	return append(out, c.slotDisks()...)
}

// slotsTop stands for all SBD fence devices together: they may share their disks.
const slotsTop = "fence sbd"

// slotDisks are the disks of SBD fence devices.
func (c *config) slotDisks() (out []Disk) {
	for _, r := range c.fences() {
		if r.Type == slots.Name || r.Type == "fence_sbd" {
			names, _ := static.Value(r.Params, "devices")
			for _, name := range slots.Disks(names) {
				out = append(out, Disk{Resource: r.ID, Top: slotsTop, Name: name, Path: path.Clean(name), Pos: static.ParamPos(r, "devices"), Slots: true})
			}
		}
	}
	return out
}

// SlotsHarm is what comes of SBD slots and a file system on one disk.
const SlotsHarm = "SBD slots and a file system overwrite each other, so the slots need a disk of their own"
