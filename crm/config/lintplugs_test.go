package config

import (
	"fmt"
	"strings"
	"testing"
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
		_, found := decodeText(text, Options{ToRun: true})
		if found.HasErrors() != (want != "") || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s%v", text, found)
		}
	}
}
