package crontab

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

var (
	// preamble matches what comes before the program that does the work.
	preamble   = model.Pattern(`^(?:(?:cd|test|\[|command|sleep|source|\.|umask|export|if)\s[^;&|]*(?:&&|\|\||;)\s*(?:then\s+)?|flock\s+(?:-\S+\s+(?:\d+\s+)?)*/\S+\s+|\w+=\S*\s+|[({"']\s*)`)
	wrappers   = strings.Fields("nice ionice timeout env sudo exec nohup chronic sh bash php python python3 perl ruby node")
	notInNames = model.Pattern(`[^A-Za-z0-9_]+`)
	reserved   = strings.Fields("var local each INFINITY")
)

// name is a free one, after the command's program.
func (r *Reader) name(command string) string {
	for preamble().MatchString(command) {
		command = preamble().ReplaceAllString(command, "")
	}
	base := ""
	for word := range strings.FieldsSeq(command) {
		file := path.Base(word)
		if base = strings.TrimLeft(notInNames().ReplaceAllString(strings.TrimSuffix(file, path.Ext(file)), "-"), "0123456789-"); word[0] != '-' && len(base) > 1 && !slices.Contains(wrappers, base) {
			break
		}
	}
	base = cmp.Or(strings.TrimRight(base[:min(len(base), 40)], "-"), "job")
	name := base
	for r.names[name] {
		r.suffixes[base] = max(r.suffixes[base], 1) + 1
		name = base + "-" + strconv.Itoa(r.suffixes[base])
	}
	r.names[name] = true
	return name
}
