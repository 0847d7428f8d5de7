package filesystem

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/moby/sys/mountinfo"
)

// A server that starts together with the mount may enter the directory before it, and open its files after
// the start has looked. Its writes then go to the node's own disk. Only a process that is older than the mount
// can be there, so monitors stop looking once they find none after the first minute.

// hiddenWriters remembers until when each directory is searched.
type hiddenWriters struct {
	mu    sync.Mutex
	until map[string]time.Time
}

// forget begins the search of a directory anew.
func (h *hiddenWriters) forget(directory string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.until, directory)
}

// find tells of a process that writes underneath the mount of a directory, or is "".
func (h *hiddenWriters) find(directory string, top *mountinfo.Info) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	until, begun := h.until[directory]
	if begun && until.IsZero() {
		return ""
	}
	if h.until == nil {
		h.until = map[string]time.Time{}
	}
	why := hiddenWriter(top.Mountpoint)
	if !begun {
		h.until[directory] = time.Now().Add(time.Minute)
	} else if why == "" && time.Now().After(until) {
		h.until[directory] = time.Time{}
	}
	return why
}

func hiddenWriter(dir string) string {
	own, ok := look(filepath.Dir(dir))
	mounted, _ := look(dir)
	root, _ := look("/")
	if !ok {
		return ""
	}
	covered := func(link string) bool {
		name := target(link)
		if !strings.HasPrefix(name+"/", dir+"/") {
			return false
		}
		theirs, open := look(link)
		return open && sameDevice(theirs, own) && !sameDevice(theirs, mounted) && !strings.HasSuffix(name, " (deleted)")
	}
	for _, pid := range processes() {
		if theirs, _ := look(procFile(pid, "root")); theirs.Ino != root.Ino || !sameDevice(theirs, root) {
			continue // in a container the same name is another file
		}
		if how := writes(pid, covered); how != "" {
			return fmt.Sprintf("%s writes to the local disk, underneath the mount on %s, because it started before the mount; save its files, then restart the process",
				holder{pid: pid, name: processName(pid), how: how}, dir)
		}
	}
	return ""
}
