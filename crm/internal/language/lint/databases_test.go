package lint_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
)

func TestARuleOnARenamedDatabase(t *testing.T) {
	const text = `resource "postgres" "%s" {
  data = "/srv/pg"
  promotable {}
}
resource "vip" "readers" { ip = "10.0.0.9" }
location "where_served" {
  resource = readers
  rule {
    when  = node.attr.%s != "yes"
    score = "-INFINITY"
  }
}
`
	old, _ := decodeText(fmt.Sprintf(text, "db", "db-serves"), config.Options{})
	for attribute, refused := range map[string]bool{"db-serves": true, "db-detached": true, "master-db": true, "pg-serves": false, "db-site": false} {
		_, found := decodeText(fmt.Sprintf(text, "pg", attribute), config.Options{ToRun: true, InForce: old.Policy})
		if found.HasErrors() != refused || strings.Contains(fmt.Sprint(found), attribute+" is set by") != refused {
			t.Errorf("with %s: %v", attribute, found)
		}
	}
}
