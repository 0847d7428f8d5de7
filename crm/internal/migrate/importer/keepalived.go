package importer

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/keepalived"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

func isKeepalived(f File) bool { return Recognize(f.Text) == Keepalived }

// importKeepalived translates the files of keepalived's nodes. They have no CIB in between, so
// they cannot be mixed with the other formats.
func importKeepalived(files []File, opt Options) (*Result, error) {
	var own []keepalived.File
	for _, f := range files {
		if !isKeepalived(f) {
			return nil, fmt.Errorf("%s:1: this is no keepalived.conf, and other files are: import them separately", f.Name)
		}
		if err := withinLimit(f); err != nil {
			return nil, err
		}
		own = append(own, keepalived.File(f))
	}
	made, err := keepalived.Translate(own, opt.Include)
	if err != nil {
		return nil, err
	}
	r := &Result{Text: made.Text, Remarks: sorted(made.Remarks)}
	var found config.Diagnostics
	r.Decoded, found = decode(r.Text, opt.Agents)
	if r.Invalid = found.HasErrors(); r.Invalid {
		found = found.Errors()
	}
	entries, _ := hclindex.Of(r.Text) // without entries, the findings have no source line
	for _, d := range found {
		e := entryAt(entries, d)
		f := finding(model.New(), e, d)
		f.Pos = made.Origins[e.Name]
		r.Findings = append(r.Findings, f)
	}
	r.Findings = sorted(r.Findings)
	return r, nil
}
