package filesystem

import (
	"fmt"
	"path/filepath"
	"strings"
)

// A mount hides what its directory has had in it, on each node to which the resource goes.
//
// Invariant: no start hides what the machine or the daemon needs to go on: programs, configuration,
// sockets, the cluster's own identity.

// needed are folders that have to stay as they are. What is above them would hide them.
var needed = []string{
	"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/libx32", "/proc", "/root", "/run", "/sbin", "/sys", "/tmp",
	"/usr/bin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/local/bin", "/usr/sbin", "/usr/share",
	"/var/lib/holdfast", "/var/lib/dpkg", "/var/lib/rpm", "/var/lib/systemd", "/var/log/journal", "/var/run",
}

// within are folders in which nothing can be mounted either.
var within = []string{"/proc", "/sys", "/usr/bin", "/usr/sbin", "/var/lib/holdfast"}

// hides says what a mount on a directory would take from the machine, or "".
func hides(directory string) string {
	dir := filepath.Clean(directory)
	for _, n := range needed {
		switch {
		case dir == n:
			return fmt.Sprintf("%s is a system directory, and a mount would hide files that this machine needs; use a dedicated directory such as /srv/data", dir)
		case strings.HasPrefix(n, strings.TrimSuffix(dir, "/")+"/"):
			return fmt.Sprintf("a mount on %s would hide %s, which this machine needs; use a dedicated directory such as /srv/data", dir, n)
		}
	}
	for _, w := range within {
		if strings.HasPrefix(dir, w+"/") {
			return fmt.Sprintf("%s is inside the system directory %s; use a dedicated directory such as /srv/data", dir, w)
		}
	}
	return ""
}
