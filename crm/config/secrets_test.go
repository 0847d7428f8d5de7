package config

import (
	"strings"
	"testing"
)

// TestRemarksHoldNoSecrets: what a diff hides does not stand in the comment
// above it.
func TestRemarksHoldNoSecrets(t *testing.T) {
	d, found := Decode(NewSet(Document{Name: "a.hcl", Text: []byte(`
resource "process" "db" {
  command  = "sleep 1"
  password = "hunter2"
  pin_key  = "42"
  login    = "admin"
  token    = secret("db")
}
alert "webhook" "chat" { url = "https://chat.example.com/T000/B000" }
`)}), Options{NoLints: true})
	if found.HasErrors() {
		t.Fatal(found)
	}
	for remark, want := range map[string]string{
		"the password is hunter2 now":                     "the password is (hidden) now",
		"set chat.url https://chat.example.com/T000/B000": "set chat.url (hidden)",
		"the answer is 42, not 1420":                      "the answer is (hidden), not 1420",
		"42":                                              "(hidden)",
		"primitive db process pin=42 login=admin timeout=420": "primitive db process pin=(hidden) login=admin timeout=420",
		"new login for admin": "new login for admin",
		"see secret:db":       "see secret:db",
	} {
		if got := d.Hide(remark); got != want {
			t.Errorf("Hide(%q) = %q, want %q", remark, got, want)
		}
	}
}

func TestAPasswordIsNotShownForASlipOnItsLine(t *testing.T) {
	for _, line := range []string{
		`password = Heron5Tulip`, `password "Heron5Tulip"`, `password: "Heron5Tulip"`, `password = "Heron${5Tulip"`,
		`password = secret("Heron5Tulip!")`, `password = 'Heron5Tulip'`, `password = Heron.Tulip`,
	} {
		text := "fence \"fence_x\" \"x\" {\n  " + line + "\n}\n"
		_, found := Decode(NewSet(Document{Name: "a.hcl", Text: []byte(text)}), Options{})
		if said := found.String(); !found.HasErrors() || strings.Contains(said, "Heron") || strings.Contains(said, "Tulip") {
			t.Errorf("%s:\n%s", line, said)
		}
	}
}

func TestTheNameOfASecretIsShown(t *testing.T) {
	for _, comment := range []string{"", " # stays on the nodes", " // ipmi"} {
		line, text := `  password = secret("ipmi")`+comment, `no secret "ipmi"`
		if gotLine, gotText := withoutSlip(line, text); gotLine != line || gotText != text {
			t.Errorf("%s\n%s", gotLine, gotText)
		}
	}
}

func TestOneSlipIsOneError(t *testing.T) {
	for line, want := range map[string]string{
		`command = "/bin/true`:                           "multi-line",
		`command = "/bin/x ${secret("db")}"`:             "whole value",
		`command = "/bin/x"` + "\npassword = secret(db)": `"db" is not a value`,
	} {
		text := "resource \"process\" \"x\" {\n" + line + "\nuser = \"root\"\ndirectory = \"/\"\n}\n"
		_, found := Decode(NewSet(Document{Name: "a.hcl", Text: []byte(text)}), Options{})
		if errs := found.Errors(); len(errs) != 1 || !strings.Contains(errs.String(), want) {
			t.Errorf("%s:\n%s", line, errs)
		}
	}
}
