package importer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/crontab"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/paste"
)

func isCrontab(f File) bool { return Recognize(f.Text) == Crontab }

// importCrontabs makes a job of each entry. A file with nothing but comments may be among them, as in /etc/cron.d.
func importCrontabs(files []File, opt Options) (*Result, error) {
	in, err := crontab.NewReader(opt.Crontab, opt.Existing)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if in.Skips(f.Name) {
			continue
		}
		if !isCrontab(f) && firstStatement(f.Text) != "" {
			return nil, fmt.Errorf("%s:1: this is not a crontab, but other input files are: import them separately", f.Name)
		}
		if err := withinLimit(f); err != nil {
			return nil, err
		}
		text, remarks := paste.Spaces(f.Name, strings.TrimRight(lineEnds.Replace(colour().ReplaceAllString(string(f.Text), "")), "\x1a\x00"))
		if in.Remarks = append(in.Remarks, remarks...); !isCrontab(f) {
			continue
		}
		if err := in.Read(f.Name, text); err != nil {
			return nil, err
		}
	}
	r := &Result{Text: config.Encode(&config.Decoded{Cluster: config.DefaultCluster(), Jobs: in.Jobs}, "").Text, Remarks: sorted(in.Remarks)}
	var found config.Diagnostics
	r.Decoded, found = decode(r.Text, opt.Agents)
	r.Invalid, found = found.HasErrors(), found.Errors()
	entries := entriesFor(r.Text, found)
	for _, d := range found {
		e := entryAt(entries, d)
		f := finding(model.New(), e, d)
		if i := slices.IndexFunc(in.Jobs, func(j config.Job) bool { return j.Name == e.Name }); i >= 0 {
			f.Pos = in.Jobs[i].Pos
		}
		r.Findings = append(r.Findings, f)
	}
	return r, nil
}
