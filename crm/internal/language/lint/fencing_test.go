package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestEachNodeHasItsOwnPlug(t *testing.T) {
	device := func(node, ip, plug string) string {
		return fmt.Sprintf("node %q {}\nfence \"fence_apc\" \"of-%[1]s\" {\ntargets = [%[1]s]\nip = %q\nplug = %q\n}\n", node, ip, plug)
	}
	for text, want := range map[string]string{
		device("n1", "a", "n2") + device("n2", "a", "n2"): "is the name of another node",
		device("n1", "a", "3") + device("n2", "a", "3"):   "is also the plug of n1",
		device("n1", "a", "3") + device("n2", "b", "3"):   "",
		device("n1", "a", "3") + device("n2", "a", "4"):   "",
	} {
		_, found := decodeText(text, config.Options{ToRun: true})
		if found.HasErrors() != (want != "") || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s%v", text, found)
		}
	}
}

func TestADiskWaitsForFencing(t *testing.T) {
	const early = `meta { requires = "quorum" }`
	for name, x := range map[string]struct {
		top, group, own, fstype, want string
		refused                       bool
	}{
		"its own":          {own: early, fstype: "ext4", want: "mounting the file system twice", refused: true},
		"the group's":      {group: early, fstype: "ext4", want: "mounting the file system twice", refused: true},
		"the default":      {top: `defaults "resource" { requires = "nothing" }`, fstype: "xfs", want: "mounting the file system twice", refused: true},
		"overridden":       {group: early, own: `meta { requires = "fencing" }`, fstype: "ext4"},
		"a network source": {own: early, fstype: "nfs", want: "may then run twice"},
	} {
		text := fmt.Sprintf(`%s
		fence "fence_x" "power" { targets = ["n1"] }
		group "g" {
			%s
			resource "filesystem" "fs" {
				device    = "/dev/a"
				directory = "/srv"
				fstype    = %q
				%s
			}
		}`, x.top, x.group, x.fstype, x.own)
		_, found := decodeText(text, config.Options{ToRun: true})
		if said := fmt.Sprint(found); found.HasErrors() != x.refused || !strings.Contains(said, x.want) || x.want == "" && strings.Contains(said, "twice") {
			t.Errorf("%s: %v", name, found)
		}
		if _, found := decodeText(text, config.Options{ToRun: true, Force: true}); found.HasErrors() {
			t.Errorf("%s, forced: %v", name, found)
		}
	}
}
