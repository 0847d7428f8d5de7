package atomicfile

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// The extended attributes that control access to a file. Others, such as capabilities and
// signatures, apply to the old content and are not copied.
const (
	aclAttribute   = "system.posix_acl_access"
	labelAttribute = "security.selinux"
)

// copyAttributes gives the staged file the ACL and the SELinux label of the file that it replaces, if any.
// The caller must set the mode afterwards.
func (s *Staged) copyAttributes(fd int) error {
	if len(s.folder.rest) > 1 {
		return nil
	}
	for _, name := range []string{labelAttribute, aclAttribute} {
		want, oldErr := s.folder.attribute(s.folder.rest[0], name)
		if errors.Is(oldErr, unix.ENOENT) {
			return nil
		}
		have, err := s.folder.attribute(s.name, name)
		switch err = cmp.Or(oldErr, err); {
		case err != nil || bytes.Equal(have, want):
		case name == aclAttribute && want == nil: // inherited from the directory's default ACL
			err = unix.Fremovexattr(fd, name)
		case name == aclAttribute:
			err = unix.Fsetxattr(fd, name, ownerOnly(want), 0)
		case want != nil:
			err = unix.Fsetxattr(fd, name, want, 0)
		}
		if err != nil {
			return fmt.Errorf("could not preserve the attribute %s: %w", name, err)
		}
	}
	return nil
}

// attribute returns an extended attribute of a file in the directory, or nil if the file does not have it.
func (f *folder) attribute(file, name string) ([]byte, error) {
	value := make([]byte, 64<<10) // the kernel's limit
	n, err := unix.Lgetxattr(fmt.Sprintf("/proc/self/fd/%d/%s", f.fd, file), name, value)
	if errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return value[:n], nil
}

// ownerOnly clears the entries "mask" and "other" of an ACL, which chmod sets again. Otherwise a reader of
// the old file could open the new one before a stricter mode takes effect.
func ownerOnly(acl []byte) []byte {
	const headerSize, entrySize, mask, other = 4, 8, 0x10, 0x20
	for i := headerSize; i+entrySize <= len(acl); i += entrySize {
		if tag := binary.LittleEndian.Uint16(acl[i:]); tag == mask || tag == other {
			binary.LittleEndian.PutUint16(acl[i+2:], 0)
		}
	}
	return acl
}
