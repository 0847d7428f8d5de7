package filesystem

import (
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestAnotherFileSystemWithTheSameNumberIsNoCopy(t *testing.T) {
	copied := mountinfo.Info{Minor: 1 << 19, Root: "/", FSType: "fuse.own"}
	u := &unmounting{src: source{kind: network, trace: &trace{FS: numberOf(&copied), Root: "/", Type: "fuse.own"}}}
	other := copied
	other.FSType = "tmpfs"
	if !u.isCopy(&copied) || u.isCopy(&other) {
		t.Errorf("its own: %v, the other: %v", u.isCopy(&copied), u.isCopy(&other))
	}
}
