package config

import (
	"strings"
	"testing"
)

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
		`command = "/bin/x"` + "\npassword = secret(db)": `"db" is no value`,
	} {
		text := "resource \"process\" \"x\" {\n" + line + "\nuser = \"root\"\ndirectory = \"/\"\n}\n"
		_, found := Decode(NewSet(Document{Name: "a.hcl", Text: []byte(text)}), Options{})
		if errs := found.Errors(); len(errs) != 1 || !strings.Contains(errs.String(), want) {
			t.Errorf("%s:\n%s", line, errs)
		}
	}
}
