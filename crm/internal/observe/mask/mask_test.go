package mask

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

// Every value with XX in it is secret.
const secrets = `
variable "bmc" { default = "XX-variable" }
variable "word" {
  sensitive = true
  default   = ["XX-sensitive", "XX"]
}
variable "site" {
  sensitive = false
  default   = "north"
}
locals {
  inner = "XX-local"
  outer = "${local.inner}!"
}
fence "ipmi" "power" {
  # password = "XX-former"
  password = var.bmc
  passwd   = local.outer
  ipmi_kg  = secret("kg")
  token    = "XX"
  auth     = "passwd"
  login    = "XX-pattern"
  key      = <<END
XX-first line
XX-second line
END
  nvpair {
    name  = "my.password"
    value = "XX-pair"
  }
}
resource "process" "web" {
  command = "/bin/web --db postgres://web:XX-url@db/web --api-key XX-flag --password=XX-equals"
  env     = { DB_PASSWORD = "XX \"map\"", PORT = "8080" }
}
alert "webhook" "chat" { url = "https://chat.example/XX-hook" }
`

func TestNoSecretIsLeft(t *testing.T) {
	m := New("log*")
	text := string(m.Configuration(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(secrets)})).Documents[0].Text)
	line := m.Text(`author=root@n1 tried XX-variable, XX-sensitive, XX-local!, XX-url, XX-flag, XX-second line and https://chat.example/XX-hook; passwd='XX new' {"token": "XX"}`)
	tree, err := m.JSON(map[string]any{"index": uint64(1<<63 + 1), "attributes": map[string]string{"db-password": "XX"}, "why": []string{"XX-pair"}})
	all := fmt.Sprint(text, line, string(tree))
	if err != nil || strings.Contains(all, "XX") {
		t.Errorf("error %v, text:\n%s", err, all)
	}
	if got := m.Text("passwd=XX"); got != "(hidden)=(hidden)" {
		t.Errorf("a name that is also a secret gives %s", got)
	}
	for _, kept := range []string{`secret("kg")`, `PORT = "8080"`, "north", "/bin/web --db postgres://web:(hidden)@db/web", "author=root@n1", "9223372036854775809"} {
		if !strings.Contains(all, kept) {
			t.Errorf("%s is missing:\n%s", kept, all)
		}
	}
}

func TestAnEventDoesNotTellAHiddenAttribute(t *testing.T) {
	for text, want := range map[string]string{
		`attribute note of node n2 is "a \"b\"" by root`: `attribute note of node n2 is "(hidden)" by root`,
		`attribute note of the cluster is "a"`:           `attribute note of the cluster is "(hidden)"`,
		`text="utilization note of web is \"a\""`:        `text="utilization note of web is \"(hidden)\""`,
		`attribute note of node n2 is removed`:           `attribute note of node n2 is removed`,
		`attribute rack of node n2 is "7"`:               `attribute rack of node n2 is "7"`,
	} {
		if got := New("not*").Text(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
