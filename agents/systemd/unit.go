package systemd

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/params"
)

// suffixes are the unit types that can be started and stopped.
var suffixes = []string{
	".service", ".socket", ".mount", ".target", ".timer", ".path", ".swap", ".automount", ".slice",
}

// interfaces name the D-Bus interface of each unit type that has a Result.
var interfaces = map[string]string{
	".service":   "org.freedesktop.systemd1.Service",
	".socket":    "org.freedesktop.systemd1.Socket",
	".mount":     "org.freedesktop.systemd1.Mount",
	".timer":     "org.freedesktop.systemd1.Timer",
	".path":      "org.freedesktop.systemd1.Path",
	".swap":      "org.freedesktop.systemd1.Swap",
	".automount": "org.freedesktop.systemd1.Automount",
}

// suffixOf is the unit type's suffix, or "".
func suffixOf(unit string) string {
	for _, s := range suffixes {
		if strings.HasSuffix(unit, s) && len(unit) > len(s) {
			return s
		}
	}
	return ""
}

// UnitName completes and checks a unit's name: "nginx" is "nginx.service".
// A bare template ("web@.service") is refused: it has nothing to run.
func UnitName(name string) (string, error) {
	if name == "" {
		return "", fmt.Errorf("the unit's name is missing")
	}
	full := name
	if suffixOf(name) == "" {
		full += ".service"
	}
	if len(full) > 255 {
		return "", fmt.Errorf("unit %.40q…: the name is longer than 255 characters", name)
	}
	for _, c := range full {
		if !strings.ContainsRune(`:-_.\@`, c) && (c > 'z' || !isAlnum(byte(c))) {
			return "", fmt.Errorf("unit %q: %q cannot be in a unit's name; escape it with systemd-escape", name, c)
		}
	}
	if stem := strings.TrimSuffix(full, suffixOf(full)); strings.HasSuffix(stem, "@") {
		return "", fmt.Errorf("unit %q is a template; specify an instance, such as %q", name, stem+"1"+suffixOf(full))
	}
	return full, nil
}

func isAlnum(c byte) bool {
	return c >= '0' && c <= '9' || c >= 'A' && c <= 'Z' || c >= 'a' && c <= 'z'
}

// unitOf is the unit that a request is about.
func unitOf(spec agents.Spec, values map[string]string) (string, []agents.Problem) {
	if spec.Class != agents.BuiltIn {
		unit, err := UnitName(spec.Type)
		if err != nil {
			return "", []agents.Problem{{Text: err.Error()}}
		}
		return unit, nil
	}
	r := params.Reader{Values: values}
	if values["unit"] == "" {
		r.Missing("unit", "specify the systemd unit, such as nginx.service")
		return "", r.Problems
	}
	unit, err := UnitName(values["unit"])
	if err != nil {
		r.Wrong("unit", "%v", err)
	}
	return unit, r.Problems
}
