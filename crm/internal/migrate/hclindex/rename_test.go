package hclindex

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestRenameChangesReferencesAndNothingElse(t *testing.T) {
	const text = `# db is the database
resource "ocf:heartbeat:Stateful" "NAME" {
  state = "db"
  promotable {CLONE}
}

resource "vip" "db2" {
  with    = { NAME = 100 }
  after   = [NAME.promote]
  prefers = [db]
  rule { when = node.attr.master-NAME != "1" && node.attr.db-serves != "yes" }
}

tag "all" {
  members = [literal("NAME"), db2, db-clone]
}
`
	before := strings.NewReplacer("NAME", "db", "CLONE", "").Replace(text)
	want := strings.NewReplacer("NAME", "pg", "CLONE", "\n    id = \"db-clone\"\n  ").Replace(text)
	set, err := Rename(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(before)}), "db", "pg")
	if got := string(set.Documents[0].Text); err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestTheRulesOfATemplateFollowItsDatabase(t *testing.T) {
	for _, file := range []string{"postgres-replica/postgres.hcl", "mariadb-replica/mariadb.hcl"} {
		text, err := os.ReadFile("../../../../examples/" + file)
		if err != nil {
			t.Fatal(err)
		}
		set, err := Rename(config.NewSet(config.Document{Name: "a.hcl", Text: text}), "db", "shop")
		got := strings.Join(regexp.MustCompile(`attr\.\S+`).FindAllString(string(set.Documents[0].Text), -1), " ")
		if err != nil || got != "attr.master-shop attr.shop-serves attr.shop-detached" {
			t.Errorf("%s: %s, %v", file, got, err)
		}
	}
}
