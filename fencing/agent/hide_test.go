package agent

import "testing"

func TestHide(t *testing.T) {
	secrets := []string{"pw", "s3cret", "s3cret longer", "a/b&c", "-----KEY-----\nMIIBVwIBADAN\n-----END-----", "V=1 PW='open sesame'", "db://app:tiger@db/?key=lion"}
	for text, want := range map[string]string{
		"nothing":                        "nothing",
		"got s3cret longer, and s3cret.": "got ***, and ***.",
		"GET /?t=a%2Fb%26c HTTP":         "GET /?t=*** HTTP",
		"bad line: MIIBVwIBADAN":         "bad line: ***",
		"pw refused":                     "(not shown: it holds a secret)",
		"password=s3cr…":                 "password=***…",
		"try 1: open sesame refused":     "try 1: *** refused",
		`"longer" is not NAME=value`:     `"***" is not NAME=value`,
		"neither tiger nor lion":         "neither *** nor ***",
		"a long text…":                   "a long text…",
	} {
		if got := Hide(secrets, text); got != want {
			t.Errorf("Hide(%q) = %q, want %q", text, got, want)
		}
	}
}
