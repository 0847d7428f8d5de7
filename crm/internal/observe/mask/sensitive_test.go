package mask

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

const withSensitive = `
variable "pw" {
  sensitive = true
  default   = { db = "tiger" }
}
resource "process" "job" {
  command     = "/bin/job -p${var.pw.db}"
  environment = "A=${upper(var.pw.db)}"
  user        = "app"
}
`

func TestSensitiveValuesOutliveTheirVersion(t *testing.T) {
	docs := []state.Document{{Name: "a.hcl", Text: withSensitive}}
	params := map[string]string{"command": "/bin/job -ptiger", "environment": "A=TIGER", "user": "app"}
	for _, st := range []*state.State{
		{Config: state.Config{Version: 1, Documents: docs}},
		{Config: state.Config{Version: 2}, Versions: []state.Version{{Version: 1, Documents: docs}}},
	} {
		got := slices.Sorted(slices.Values(new(Sensitive).Within(st, params)))
		if want := []string{"/bin/job -ptiger", "A=TIGER", "tiger"}; !slices.Equal(got, want) {
			t.Errorf("version %d: got %q, want %q", st.Config.Version, got, want)
		}
	}
}
