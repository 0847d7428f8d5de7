package config

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Hide takes out of a remark on this configuration what a diff of it hides.
func (d *Decoded) Hide(remark string) string {
	remark = secretive.Remark(remark)
	for _, o := range d.objects() {
		for _, a := range o.args {
			text, _, isRef := secretref.Parse(a.value)
			if a.masked && !isRef && text != "" {
				remark = hideWord(remark, text)
			}
		}
	}
	return remark
}

// hideWord hides a value. One of a few letters would tear other words to pieces,
// so it is hidden where it stands alone.
func hideWord(text, value string) string {
	if len(value) > 3 {
		return strings.ReplaceAll(text, value, secretive.Hidden)
	}
	words := strings.Split(text, " ")
	for i, w := range words {
		bare := strings.Trim(w[strings.IndexByte(w, '=')+1:], `.,;:!?()'"`)
		if bare == value {
			words[i] = strings.Replace(w, value, secretive.Hidden, 1)
		}
	}
	return strings.Join(words, " ")
}
