package filesystem

import "bytes"

// EndLength is how much of each end of a device [Contents] needs.
const EndLength = 256 << 10

// raidMagic begins a superblock of Linux software RAID.
const raidMagic = "\xfc\x4e\x2b\xa9"

// signatures are what a device may hold besides the file systems that magic knows. FAT and NTFS
// end their first sector as a partition table does, so they come before it.
var signatures = []struct {
	what, magic string
	offsets     []int
}{
	{"an LVM physical volume", "LABELONE", []int{0, 0x200, 0x400, 0x600}},
	{"a member of a RAID", raidMagic, []int{0, 0x1000}},
	{"a LUKS volume", "LUKS\xba\xbe", []int{0}},
	{"swap space", "SWAPSPACE2", []int{0x1000 - 10, 0x4000 - 10, 0x10000 - 10}}, // the end of the first page
	{"a Ceph OSD", "bluestore block device", []int{0}},
	{"the file system gfs2", "\x01\x16\x19\x70", []int{0x10000}},
	{"the file system ocfs2", "OCFSV2", []int{0x400, 0x800, 0x1000, 0x2000}},
	{"the file system f2fs", "\x10\x20\xf5\xf2", []int{0x400}},
	{"the file system ntfs", "NTFS    ", []int{3}},
	{"the file system exfat", "EXFAT   ", []int{3}},
	{"the file system vfat", "FAT", []int{0x36, 0x52}},
	{"a partition table", "EFI PART", []int{0x200, 0x1000}},
	{"a partition table", "\x55\xaa", []int{0x1fe}},
}

// Contents says what a device holds, as "the file system ext4" or "a partition table", or "" if
// it has no known signature. head is the device's beginning. tail is its end, from a multiple of
// 4096 bytes on: the older formats of RAID have their superblock there.
func Contents(head, tail []byte) string {
	if t := magic(head); t != "" {
		return "the file system " + t
	}
	for _, s := range signatures {
		for _, offset := range s.offsets {
			if hasAt(head, offset, s.magic) {
				return s.what
			}
		}
	}
	for offset := 0; offset < len(tail); offset += 0x1000 {
		if hasAt(tail, offset, raidMagic) {
			return "a member of a RAID"
		}
	}
	return ""
}

func hasAt(data []byte, offset int, want string) bool {
	return len(data) >= offset && bytes.HasPrefix(data[offset:], []byte(want))
}
