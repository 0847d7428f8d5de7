package configure

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func repeated(format string, n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, i)
	}
	return text.String()
}

func TestValidateAndImportKnowTheLimits(t *testing.T) {
	for input, want := range map[string]string{
		repeated("node \"n%d\" {}\n", 257):                             "257 nodes; at most 256",
		repeated("# ---- d%d.hcl\n", 1001):                             "1001 documents; at most 1000",
		repeated("# ---- d%d.hcl\n#"+strings.Repeat("<", 5e5)+"\n", 3): "bytes in a request",
	} {
		if said, err := run(t, Validate, input, "--alone", "-"); err == nil || !strings.Contains(said, want) {
			t.Errorf("validate: %v, want %s:\n%s", err, want, said)
		}
	}
	if said, err := run(t, Import, repeated("node n%d\n", 257), "-"); err == nil || !strings.Contains(said, "257 nodes; at most 256") {
		t.Errorf("import: %v:\n%s", err, said)
	}
}

func TestIncludesHaveALimitAndAnEncoding(t *testing.T) {
	folder := t.TempDir()
	name := func(n int) string { return filepath.Join(folder, fmt.Sprint(n)) }
	for n := range 34 {
		text := fmt.Sprintf("include %d\n", n+1)
		if n == 33 {
			text = "vrrp_instance a {\n! \xc7\xb0\xb6\xcb\nvirtual_ipaddress { 192.0.2.1 }\n}\n"
		}
		if err := os.WriteFile(name(n), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if said, err := run(t, Import, "", name(0)); err == nil || !strings.Contains(said, "more than 32 levels") {
		t.Errorf("33 levels: %v:\n%s", err, said)
	}
	if said, err := run(t, Import, "", name(1)); err != nil || !strings.Contains(said, "33:2: the file is not UTF-8, so it is read as Windows-1252") {
		t.Errorf("32 levels: %v:\n%s", err, said)
	}
}
