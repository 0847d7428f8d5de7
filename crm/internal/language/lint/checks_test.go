package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
)

func TestTCPChecksOfServersWithAProtocol(t *testing.T) {
	balanced := func(listen, servers, check string) string {
		return fmt.Sprintf("resource \"virtual_server\" \"r\" {\naddress = \"10.0.0.9\"\nlisten = %q\n%s\n%s\n}\n", listen, servers, check) +
			"resource \"systemd:db\" \"db\" {\nclone {}\n}\n"
	}
	const server, tcp = `server "a" { address = "10.0.1.1" }`, `check "tcp" {}`
	own := func(check string) string { return "resource \"systemd:db\" \"r\" {\n" + check + "\n}\n" }
	for text, want := range map[string]string{
		balanced("tcp:3306", server, tcp):                                      "mysql",
		balanced("tcp:13306", `server "a" { address = "10.0.1.1:3306" }`, tcp): "mysql",
		balanced("tcp:13306", "servers = db\nport = 3306", tcp):                "mysql",
		balanced("tcp:3306", server, `check "tcp" { port = 9200 }`):            "",
		balanced("tcp:3306", server, `check "mysql" {}`):                       "",
		balanced("tcp:25", server, tcp):                                        "smtp",
		own(`check "tcp" { address = "db:3306" }`):                             "mysql",
		own(`check "tcp" { port = 5432 }`):                                     "postgres",
		own(`check "tcp" { port = 80 }`):                                       "",
		"resource \"track\" \"r\" {\nask = \"tcp port=3306\"\nclone {}\n}\n":   "mysql",
	} {
		d, found := decodeText(text, config.Options{})
		said := fmt.Sprint(found)
		if found.HasErrors() || strings.Contains(said, "in place of tcp") != (want != "") || want != "" && !strings.Contains(said, "write "+want) {
			t.Errorf("%swant the advice %q, got %s", text, want, said)
		}
		if stands := lint.Standing(d.Policy, nil).Has(lint.BareCheck); stands != (want == "mysql") {
			t.Errorf("%sin the status: %v", text, stands)
		}
	}
}
