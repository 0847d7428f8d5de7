package filesystem

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"
)

// kind is how a device is found and mounted.
type kind int

const (
	block   kind = iota // a block device
	binding             // a directory or file that is elsewhere already
	virtual             // tmpfs and the like: the device is only a name
	network             // a server's, or something else that only a helper understands
)

// remote are the families of types that only their helper can mount.
var remote = map[string]bool{
	"nfs": true, "cifs": true, "glusterfs": true, "ceph": true, "lustre": true, "sshfs": true, "davfs": true,
}

// onDisks are the common types that live on a block device. Checks made before the device is probed use this list.
var onDisks = map[string]bool{
	"": true, "ext2": true, "ext3": true, "ext4": true, "xfs": true, "btrfs": true, "f2fs": true, "vfat": true, "exfat": true,
	"ntfs": true, "ntfs3": true, "gfs2": true, "ocfs2": true, "iso9660": true, "udf": true, "squashfs": true, "erofs": true,
}

// families are types with other names.
var families = map[string]string{"nfs4": "nfs", "smb3": "cifs", "smbfs": "cifs", "none": "bind", "rbind": "bind"}

// familyOf maps a type to one name for all its spellings. The kernel shows "nfs4" for "nfs", and "fuse.glusterfs" for
// "glusterfs".
func familyOf(fstype string) string {
	fstype = strings.TrimSuffix(strings.TrimPrefix(fstype, "fuse."), "-fuse")
	if family := families[fstype]; family != "" {
		return family
	}
	return fstype
}

// kind says what the configured device is. It looks at nothing but the
// parameters, the node's mount helpers and the kernel's list of types.
func (c config) kind() kind {
	tag, _, _ := strings.Cut(c.device, "=")
	switch {
	case c.options.bind || c.fstype == "bind" || c.fstype == "none":
		return binding
	case remote[familyOf(c.fstype)]:
		return network
	case c.fstype == "" || c.helper != "" && (strings.HasPrefix(c.device, "/dev/") || byLink[tag] != ""):
		return block
	case c.helper != "":
		return network
	case c.fstype == "tmpfs" || c.fstype == "ramfs" || c.fstype == "overlay" || kernelTypes()[c.fstype] == nodev:
		return virtual
	}
	return block
}

// byLink are the ways to name a block device by what udev found on it.
var byLink = map[string]string{
	"UUID": "by-uuid", "LABEL": "by-label", "PARTUUID": "by-partuuid", "PARTLABEL": "by-partlabel", "ID": "by-id",
}

var tags = slices.Sorted(maps.Keys(byLink))

// devicePath turns "UUID=…" and the like into a path.
func devicePath(device string) string {
	tag, value, ok := strings.Cut(device, "=")
	if folder := byLink[tag]; ok && folder != "" {
		return filepath.Join("/dev/disk", folder, inLink(strings.Trim(value, `"`)))
	}
	return device
}

// inLink is a tag's value as udev writes it in the name of a link: "my\x20data". Only
// some characters stand for themselves (blkid_encode_string() of util-linux). A value that is
// written so already stays as it is.
func inLink(value string) string {
	var link strings.Builder
	for i := range len(value) {
		switch c := value[i]; {
		case c >= utf8.RuneSelf, 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte(`#+-.:=@_\`, c) >= 0:
			link.WriteByte(c)
		default:
			fmt.Fprintf(&link, `\x%02x`, c)
		}
	}
	return link.String()
}

// source is the device as it is found on this node now.
type source struct {
	kind   kind
	name   string // what to hand to the kernel: a path, a name, server:/path
	fstype string
	dev    uint64 // block: the device's number; binding: that of its file system
	inode  uint64 // binding
	err    error  // why it cannot be used; what is mounted already is recognised as far as possible
	trace  *trace // what it was when it was mounted here, or nil
}

// find looks at the configured device, and at what is known of it.
func (a *Agent) find(c config) source {
	s := c.find()
	s.recall(a.traces.of(c))
	return s
}

// held says whether somebody has the block device.
func (s source) held() (bool, error) {
	names := []string{s.name}
	if s.trace != nil {
		names = append(names, s.trace.Source)
	}
	return held(s.dev, names...)
}

// recall adds what is known of the file system since it was mounted. A device
// whose name has vanished is still found by its number.
func (s *source) recall(t *trace) {
	s.trace = t
	if t != nil && s.kind == block && s.dev == 0 {
		s.dev = t.Block
	}
}

// find looks at the configured device.
func (c config) find() source {
	s := source{kind: c.kind(), name: c.device, fstype: c.fstype}
	switch s.kind {
	case virtual, network:
		return s
	case block:
		s.name = devicePath(c.device)
	}
	var st unix.Stat_t
	if err := unix.Stat(s.name, &st); err != nil {
		s.err = missing(c, s.name, err)
		return s
	}
	if s.kind == binding {
		s.dev, s.inode, s.fstype = st.Dev, st.Ino, ""
		return s
	}
	if s.dev = st.Rdev; st.Mode&unix.S_IFMT != unix.S_IFBLK {
		s.err = notBlock(c, st.Mode)
	}
	return s
}

// missing says that there is no such device.
func missing(c config, path string, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("device %s cannot be used: %w", c.device, err)
	}
	if path != c.device {
		return fmt.Errorf("device %s does not exist on this node (no %s)", c.device, path)
	}
	return fmt.Errorf("device %s does not exist on this node", c.device)
}

// notBlock says why something that is not a block device cannot be mounted.
func notBlock(c config, mode uint32) error {
	switch mode & unix.S_IFMT {
	case unix.S_IFREG:
		return fmt.Errorf("device %s is a file; attach it with losetup and mount the loop device", c.device)
	case unix.S_IFDIR:
		return fmt.Errorf("device %s is a directory; set fstype=bind to mount a directory", c.device)
	}
	return fmt.Errorf("device %s is not a block device", c.device)
}

// is says whether a mount is one of this source.
func (s source) is(m *mountinfo.Info) bool {
	if s.trace != nil && slices.Contains(s.trace.Mounts, m.ID) && numberOf(m) == s.trace.FS && m.Source == s.trace.Source {
		return true
	}
	switch s.kind {
	case virtual:
		return m.Source == s.name && m.FSType == s.fstype
	case network:
		return s.servedAs(m)
	case binding:
		return s.boundAt(m)
	}
	if s.dev == 0 { // the device is gone: its name is all there is to go by
		return m.Source == s.name
	}
	if numberOf(m) == s.dev {
		return true
	}
	if m.Major != 0 || !strings.HasPrefix(m.Source, "/dev/") {
		return false
	}
	var st unix.Stat_t // btrfs hides its device behind a number of its own
	return unix.Stat(m.Source, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFBLK && st.Rdev == s.dev
}

// servedAs reports whether a mount is the one that the helper was asked for. The helper chooses the source in the mount
// table: mount.ceph resolves the monitors' names and completes a file system's name, others drop a slash. So a mount
// with the same type and path counts as ours, whatever its server is called. That errs on the safe side, because the
// cluster trusts a stop that says "ok".
func (s source) servedAs(m *mountinfo.Info) bool {
	return strings.TrimRight(m.Source, "/") == strings.TrimRight(s.name, "/") ||
		familyOf(m.FSType) == familyOf(s.fstype) && served(m.Source) == served(s.name)
}

// served is the path that a server's source names: "srv:/a/", "srv:a",
// "m1:6789,m2:/a", "admin@1234.fs=/a" and "//srv/a" all have the path "a". A source
// without a server is a name as it is.
func served(source string) string {
	source = strings.ReplaceAll(source, `\`, "/")
	path := source
	if unc, ok := strings.CutPrefix(source, "//"); ok {
		_, path, _ = strings.Cut(unc, "/")
		path = strings.ToLower(path) // shares have no case
	} else if i := strings.Index(source, "=/"); i >= 0 {
		path = source[i+1:]
	} else if i := strings.Index(source, ":/"); i >= 0 {
		path = source[i+1:]
	} else if i := strings.LastIndexByte(source, ':'); i >= 0 {
		path = source[i+1:]
	}
	return strings.Trim(filepath.Clean("/"+path), "/")
}

// boundAt says whether a mount shows the bound directory. When that cannot be
// found any more, whatever is mounted on our directory is taken for it.
func (s source) boundAt(m *mountinfo.Info) bool {
	if s.inode == 0 {
		return true
	}
	var st unix.Stat_t
	return unix.Stat(m.Mountpoint, &st) == nil && st.Dev == s.dev && st.Ino == s.inode
}
