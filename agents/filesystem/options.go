package filesystem

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// options are mount options, grouped by the layer that interprets them.
type options struct {
	bind, recursive bool
	readOnly        bool
	subvolume       bool     // one of several mounts of a device (btrfs)
	mkdir           bool     // make the directory
	flags           uintptr  // MS_…, for the old system call
	attrs           uint64   // MOUNT_ATTR_…, for the new ones
	super           []string // generic ones of the superblock: "sync", "dirsync", "lazytime"
	data            []string // what is left, for the file system: "key" or "key=value"
	text            []string // all that concern a helper, as written
	refused         string   // why they cannot be used, or ""
	garbled         string   // what cannot have been meant, or ""
}

// toggle is a generic mount option, not one of the file system. It clears the flags that contradict it and then sets its
// own, so the last one counts.
type toggle struct {
	flag, noFlag uintptr
	attr, noAttr uint64
}

const anyTime = unix.MS_NOATIME | unix.MS_RELATIME | unix.MS_STRICTATIME

// toggles are those of mount(8), section "Filesystem-independent mount options".
var toggles = map[string]toggle{
	"ro":            {flag: unix.MS_RDONLY, attr: unix.MOUNT_ATTR_RDONLY},
	"rw":            {noFlag: unix.MS_RDONLY, noAttr: unix.MOUNT_ATTR_RDONLY},
	"nosuid":        {flag: unix.MS_NOSUID, attr: unix.MOUNT_ATTR_NOSUID},
	"suid":          {noFlag: unix.MS_NOSUID, noAttr: unix.MOUNT_ATTR_NOSUID},
	"nodev":         {flag: unix.MS_NODEV, attr: unix.MOUNT_ATTR_NODEV},
	"dev":           {noFlag: unix.MS_NODEV, noAttr: unix.MOUNT_ATTR_NODEV},
	"noexec":        {flag: unix.MS_NOEXEC, attr: unix.MOUNT_ATTR_NOEXEC},
	"exec":          {noFlag: unix.MS_NOEXEC, noAttr: unix.MOUNT_ATTR_NOEXEC},
	"nodiratime":    {flag: unix.MS_NODIRATIME, attr: unix.MOUNT_ATTR_NODIRATIME},
	"diratime":      {noFlag: unix.MS_NODIRATIME, noAttr: unix.MOUNT_ATTR_NODIRATIME},
	"nosymfollow":   {flag: unix.MS_NOSYMFOLLOW, attr: unix.MOUNT_ATTR_NOSYMFOLLOW},
	"symfollow":     {noFlag: unix.MS_NOSYMFOLLOW, noAttr: unix.MOUNT_ATTR_NOSYMFOLLOW},
	"noatime":       {unix.MS_NOATIME, anyTime, unix.MOUNT_ATTR_NOATIME, unix.MOUNT_ATTR__ATIME},
	"relatime":      {unix.MS_RELATIME, anyTime, unix.MOUNT_ATTR_RELATIME, unix.MOUNT_ATTR__ATIME},
	"strictatime":   {unix.MS_STRICTATIME, anyTime, unix.MOUNT_ATTR_STRICTATIME, unix.MOUNT_ATTR__ATIME},
	"atime":         {noFlag: anyTime, noAttr: unix.MOUNT_ATTR__ATIME},
	"norelatime":    {noFlag: unix.MS_RELATIME},
	"nostrictatime": {noFlag: unix.MS_STRICTATIME, noAttr: unix.MOUNT_ATTR_STRICTATIME},
	// The kernel's defaults, or without an effect in today's kernels.
	"defaults": {}, "async": {}, "nolazytime": {}, "silent": {}, "loud": {}, "iversion": {}, "noiversion": {}, "mand": {}, "nomand": {},
}

// supers are the generic options of a superblock.
var supers = map[string]uintptr{
	"sync": unix.MS_SYNCHRONOUS, "dirsync": unix.MS_DIRSYNC, "lazytime": unix.MS_LAZYTIME,
}

// ignored are for mount(8), fstab and systemd, not for the kernel.
var ignored = map[string]bool{
	"auto": true, "noauto": true, "user": true, "nouser": true, "users": true, "owner": true, "group": true,
	"nofail": true, "_netdev": true,
}

// parseOptions reads what stands in the fourth column of fstab.
func parseOptions(text string) options {
	var o options
	if strings.Count(text, `"`)%2 == 1 {
		o.garbled = "a quote \" is not closed"
	}
	for _, opt := range splitOptions(text) {
		opt = strings.TrimSpace(opt)
		switch {
		case opt == "" || ignored[opt] || strings.HasPrefix(opt, "comment="):
		case strings.HasPrefix(opt, "x-") || strings.HasPrefix(opt, "X-"):
			o.extension(opt)
		default:
			o.take(opt)
		}
	}
	return o
}

// extension takes an option that concerns programs and not the kernel. Of those,
// mount(8) itself acts on some.
func (o *options) extension(opt string) {
	name, _, _ := strings.Cut(strings.ToLower(opt), "=")
	switch name {
	case "x-mount.mkdir":
		o.mkdir = true
	case "x-mount.subdir", "x-mount.idmap":
		if opt[0] == 'X' { // the other form is an old one, and has always been passed over here
			o.garbled = name + " is not supported"
		}
	}
}

func (o *options) take(opt string) {
	switch opt {
	case "bind":
		o.bind = true
		return
	case "rbind":
		o.bind, o.recursive = true, true
		return
	case "remount", "move":
		o.refused = opt + " is a mount operation and cannot be used as an option"
		return
	case "loop":
		o.refused = "loop is not supported; attach the file with losetup and mount the loop device"
		return
	case "defaults": // a helper is not told of it, as mount(8) does
	default:
		o.text = append(o.text, opt)
	}
	if t, ok := toggles[opt]; ok {
		o.flags = o.flags&^t.noFlag | t.flag
		o.attrs = o.attrs&^t.noAttr | t.attr
		o.readOnly = o.attrs&unix.MOUNT_ATTR_RDONLY != 0
		return
	}
	if flag, ok := supers[opt]; ok {
		o.flags |= flag
		o.super = append(o.super, opt)
		return
	}
	if name, _, _ := strings.Cut(opt, "="); strings.ContainsAny(name, " \t\n") && !strings.Contains(name, `"`) {
		o.garbled = fmt.Sprintf("%q contains a space; options are separated by commas", opt)
	}
	if strings.HasPrefix(opt, "subvol=") || strings.HasPrefix(opt, "subvolid=") {
		o.subvolume = true
	}
	o.data = append(o.data, opt)
}

// forHelper are the options as mount(8) gives them to a helper: there are always
// some, and the first says whether to write.
func (o options) forHelper() string {
	if slices.Contains(o.text, "ro") || slices.Contains(o.text, "rw") {
		return strings.Join(o.text, ",")
	}
	return strings.Join(append([]string{"rw"}, o.text...), ",")
}

// splitOptions splits at commas that are not inside double quotes, which some
// security labels need.
func splitOptions(text string) []string {
	quoted := false
	return strings.FieldsFunc(text, func(r rune) bool {
		if r == '"' {
			quoted = !quoted
		}
		return r == ',' && !quoted
	})
}
