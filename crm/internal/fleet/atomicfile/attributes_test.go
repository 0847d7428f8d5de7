package atomicfile

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// namedWriter encodes the ACL user::rw-, user:7:rw-, group::---, other::--- with a mask.
func namedWriter(mask byte) []byte {
	return []byte{
		2, 0, 0, 0,
		0x01, 0, 6, 0, 255, 255, 255, 255,
		0x02, 0, 6, 0, 7, 0, 0, 0,
		0x04, 0, 0, 0, 255, 255, 255, 255,
		0x10, 0, mask, 0, 255, 255, 255, 255,
		0x20, 0, 0, 0, 255, 255, 255, 255,
	}
}

func TestReplacingPreservesAttributes(t *testing.T) {
	label := []byte("system_u:object_r:net_conf_t:s0\x00")
	for name, c := range map[string]struct {
		on, set string
		value   []byte
		mode    os.FileMode
		get     string
		want    []byte
	}{
		"ACL":                    {"f", aclAttribute, namedWriter(6), 0, aclAttribute, namedWriter(6)},
		"the mode sets the mask": {"f", aclAttribute, namedWriter(6), 0o640, aclAttribute, namedWriter(4)},
		"no inherited ACL":       {".", "system.posix_acl_default", namedWriter(6), 0, aclAttribute, nil},
		"label":                  {"f", labelAttribute, label, 0, labelAttribute, label},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.WriteFile(dir+"/f", nil, 0o640))
			if err := unix.Setxattr(dir+"/"+c.on, c.set, c.value, 0); err != nil {
				testenv.Missing(t, "needs to set %s: %v", c.set, err)
			}
			must(t, Write(dir+"/f", strings.NewReader("new"), c.mode, ""))
			got := make([]byte, 256)
			n, err := unix.Getxattr(dir+"/f", c.get, got)
			if got = got[:max(n, 0)]; string(got) != string(c.want) {
				t.Errorf("got %q (%v), want %q", got, err, c.want)
			}
		})
	}
}
