package process_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

func TestAMissingScriptIsNamed(t *testing.T) {
	r := newRunner(t)
	for command, want := range map[string]string{
		"sh /absent/job":         "not installed: parameter command: there is no file /absent/job",
		"/bin/sh -u /absent/job": "not installed: parameter command: there is no file /absent/job",
		"sh -c /absent/job":      "ok",
		"sh /dev/null":           "ok",
		"touch /absent/job":      "ok",
	} {
		r.do(request("job", "", command), agents.ValidateAll, want)
	}
}
