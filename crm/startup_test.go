package main

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Every command pays for the package-level initializers of all that is linked. What they allocate
// stands in for their time, which a busy machine would blur. A costly value belongs in a sync.OnceValue.
func TestStartUpAllocatesLittle(t *testing.T) {
	const perPackage, inAll = 256 << 10, 2 << 20
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	total := 0
	for line := range strings.Lines(string(out)) {
		var name, at, clock string
		var bytes int
		if _, err := fmt.Sscanf(line, "init %s %s ms, %s ms clock, %d bytes", &name, &at, &clock, &bytes); err != nil {
			continue
		}
		if total += bytes; bytes > perPackage {
			t.Errorf("%s allocates %d bytes before main; the limit is %d", name, bytes, perPackage)
		}
	}
	if total == 0 || total > inAll {
		t.Errorf("%d bytes are allocated before main; the limit is %d", total, inAll)
	}
	t.Logf("%d bytes before main", total)
}
