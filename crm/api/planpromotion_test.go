package api

import (
	"slices"
	"testing"
)

// A plan tells an address that waits for a new database's promotion from a resource that stays stopped.
func TestPlanNamesWhatFollowsAPromotion(t *testing.T) {
	p, err := serve(t, newFakeDaemon(t, "n1", "n2")).Plan(t.Context(), document(`
options { fencing-enabled = false }
resource "ocf:heartbeat:OnN2" "db" {
  promotable {}
}
resource "process" "writer" {
  command = "/bin/writer"
  with    = [db.Promoted]
  after   = [db.promote]
}
resource "process" "off" {
  command = "/bin/off"
  meta { target-role = "Stopped" }
}
`))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(p.AfterPromotion, []string{"writer"}) {
		t.Errorf("after the promotion: %q\n%s", p.AfterPromotion, p.Text())
	}
}

func TestPlanNamesWhatWaitsForADatabaseToServe(t *testing.T) {
	p, err := serve(t, withPostgres{newFakeDaemon(t, "n1", "n2")}).Plan(t.Context(), document(`
options { fencing-enabled = false }
resource "postgres" "db" {
  command = "/bin/db"
  promotable {}
}
resource "process" "reader" { command = "/bin/read" }
location "served" {
  resource = reader
  rule {
    when  = node.attr.db-serves != "yes"
    score = "-INFINITY"
  }
}
`))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(p.AfterPromotion, []string{"reader"}) {
		t.Errorf("after the promotion: %q\n%s", p.AfterPromotion, p.Text())
	}
}
