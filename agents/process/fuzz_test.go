package process

import "testing"

func FuzzParseRecord(f *testing.F) {
	f.Add("812\nborn 12\nboot x\n")
	f.Fuzz(func(t *testing.T, text string) {
		if id, err := parseRecord(text); err == nil && (id.pid <= 1 || id.boot == "") {
			t.Errorf("%q gave %+v", text, id)
		}
	})
}
