package replicated

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity tells a folder from any copy of it, by its inode number and birth time. Pass a folder that every database has
// and that no server recreates.
func Identity(folder string) string {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, folder, 0, unix.STATX_INO|unix.STATX_BTIME, &st) != nil {
		return ""
	}
	return fmt.Sprintf("%d-%d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec) // inode numbers are soon reused
}

// IfRestored is the advice for a node that lacks the data which the record expects there. record names that attribute.
func IfRestored(record string) string {
	return fmt.Sprintf("if you accept losing all later commits, run 'crm db promote NODE --accept-loss --resource %s'", resourceOf(record))
}
