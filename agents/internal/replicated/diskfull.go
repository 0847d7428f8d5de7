package replicated

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// leastRoom is the free space that a server needs: one log segment and a margin.
const leastRoom = 24 << 20

// NoRoom says which of the folders lies on a full disk, or "".
func NoRoom(folders ...string) string {
	for _, path := range folders {
		var st unix.Statfs_t
		if unix.Statfs(path, &st) != nil || st.Blocks == 0 {
			continue
		}
		if left := st.Bavail * uint64(st.Bsize); left < leastRoom {
			return fmt.Sprintf("the disk of %s is full (%d MB are left)", path, left>>20)
		}
		if st.Files > 0 && st.Ffree == 0 { // some file systems do not count inodes
			return fmt.Sprintf("the disk of %s is full (no inodes are left)", path)
		}
	}
	return ""
}
