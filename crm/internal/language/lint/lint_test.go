package lint_test

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
)

// decodeText runs the lints as they are used: through the decoder.
func decodeText(text string, opt config.Options) (*config.Decoded, config.Diagnostics) {
	return config.Decode(config.NewSet(config.Document{Name: "a.hcl", Text: []byte(text)}), opt)
}

func TestNoveltyAndForceGiveTheLevel(t *testing.T) {
	const (
		disk     = "resource \"filesystem\" \"fs\" {\ndevice = \"/dev/a\"\ndirectory = \"/srv\"\nfstype = \"ext4\"\n}\n"
		early    = "defaults \"resource\" { requires = \"quorum\" }\n"
		fence    = "fence \"fence_x\" \"power\" {}\n"
		hopeless = "options { stonith-timeout = \"9ms\" }\n"
	)
	for name, x := range map[string]struct {
		before, after string
		opt           config.Options
		code          finding.Code
		want          finding.Level
	}{
		"new":                   {disk + fence, disk + fence + early, config.Options{ToRun: true}, lint.DataAtRisk, finding.NeedsForce},
		"forced":                {disk + fence, disk + fence + early, config.Options{ToRun: true, Force: true}, lint.DataAtRisk, finding.Warn},
		"only read":             {disk + fence, disk + fence + early, config.Options{}, lint.DataAtRisk, finding.Warn},
		"in force":              {disk + fence + early, disk + fence + early, config.Options{ToRun: true}, lint.DataAtRisk, finding.Warn},
		"the first device":      {disk + early, disk + fence + early, config.Options{ToRun: true}, lint.DataAtRisk, finding.Warn},
		"another cause":         {disk, disk + fence + early, config.Options{ToRun: true}, lint.DataAtRisk, finding.NeedsForce},
		"forced, and grave too": {disk, disk + hopeless, config.Options{ToRun: true, Force: true}, lint.HopelessTimeout, finding.Ask},
	} {
		old, _ := decodeText(x.before, config.Options{})
		x.opt.InForce = old.Policy
		_, found := decodeText(x.after, x.opt)
		found = slices.DeleteFunc(found, func(d config.Diagnostic) bool { return d.Code != x.code })
		if len(found) != 1 || found[0].Level != x.want {
			t.Errorf("%s: want %s, got %#v", name, x.want, found)
		}
	}
}
