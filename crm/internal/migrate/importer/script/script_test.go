package script

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

func TestWhatIsUnknownIsNamedAndNeverGuessed(t *testing.T) {
	for text, want := range map[string]string{
		"run() { \"$@\"; }\nrun pcs resource create a ip=$VIP\n":                "--var VIP=",
		"inner() { \"$@\"; }\nout() { inner \"$@\"; }\nout pcs x $(hostname)\n": "the output of a command",
		"f() { X=\"$@\"; }\nf $(hostname)\npcs x ip=$X\n":                       "cannot determine",
		"B=$A-x\npcs x $B\n":                                       "--var A=",
		"crm <<E\nproperty a=$A \\\nE":                             "--var A=",
		"case $MODE in\na) pcs one ;;\nb) pcs two ;;\nesac\n":      "--var MODE=",
		"M=ab\ncase $M in\na*) pcs one ;;\nab) pcs two ;;\nesac\n": "several branches",
		"cat > f <<E\nprimitive a Dummy x=$X\nE\ncrm -f f\n":       "--var X=",
	} {
		_, err := Read(model.New(), "f", text, nil, func(c Command) (bool, error) {
			return c.Words[0] == "pcs" || c.Words[0] == "crm", nil
		})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
