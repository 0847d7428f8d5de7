package replicated

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// Identity tells a folder from any copy of it: its number and its birth. Of a database take one that
// each has and no server makes anew.
func Identity(folder string) string {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, folder, 0, unix.STATX_INO|unix.STATX_BTIME, &st) != nil {
		return ""
	}
	return fmt.Sprintf("%d-%d.%09d", st.Ino, st.Btime.Sec, st.Btime.Nsec) // a number is soon given to another folder
}

// IfRestored is the advice for a node that has not the data that the record expects there. record names that attribute.
func IfRestored(record string) string {
	return "if you have restored a backup, and give up all later commits, run /run/holdfast/bin/crm_attribute --name " + record + ` --delete (see "Restoring a backup" in the manual)`
}
