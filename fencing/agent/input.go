package agent

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// input writes what the agent reads: the action, then the parameters by name.
// An error names the parameter, never its value.
func input(req Request) (string, error) {
	var b strings.Builder
	fmt.Fprintf(&b, "action=%s\n", req.Action)
	if strings.ContainsAny(string(req.Action), "=\n\r\x00") {
		return "", fmt.Errorf("the action %q cannot be passed to the agent", req.Action)
	}
	for _, name := range slices.Sorted(maps.Keys(req.Params)) {
		value := req.Params[name]
		switch {
		case fencing.SaysAction(name):
			return "", fmt.Errorf("the parameter %s must not be configured: the cluster sets it", name)
		case name == "" || strings.ContainsAny(name, " \t=\n\r\x00#"):
			return "", fmt.Errorf("the parameter name %q cannot be passed to the agent", name)
		case strings.ContainsAny(value, "\n\r\x00"):
			return "", fmt.Errorf("the value of %s has a line break, which cannot be passed to the agent", name)
		}
		fmt.Fprintf(&b, "%s=%s\n", name, value)
	}
	return b.String(), nil
}

// Secret reports whether a parameter's value must not be shown.
func Secret(name string) bool { return secretive.Name(name) }

func secretsOf(params map[string]string) secrets {
	var s secrets
	for name, value := range params {
		if value != "" && Secret(name) {
			s = append(s, value)
		}
		s = append(s, secretive.Inside(value)...)
	}
	return s
}

// Redact replaces the values of secret parameters in a text that is shown.
func Redact(params map[string]string, text string) string { return secretsOf(params).hide(text) }

// lastLine is the last line that says something, cut to a readable length,
// without control characters and without the stamp of the agents' library
// ("2026-10-03 14:06:40,123 ERROR: ").
func lastLine(text string) string {
	lines := strings.Split(text, "\n")
	for _, line := range slices.Backward(lines) {
		line = strings.TrimSpace(strings.Map(printable, line))
		if _, text, stamped := strings.Cut(line, " ERROR: "); stamped {
			line = text
		}
		if line == "" || strings.HasPrefix(line, "Please use '-h'") || line == "validate-all failed" {
			continue
		}
		if runes := []rune(line); len(runes) > 200 {
			line = string(runes[:200]) + "…"
		}
		return line
	}
	return ""
}

func printable(r rune) rune {
	if r < ' ' || r == 0x7f || r == '\ufffd' {
		return ' '
	}
	return r
}

// Params puts the parameters of one run together: the device's own without
// the pcmk_* ones, the target's plug where the agent wants it, and nodename,
// which every agent is given and those without need ignore.
func Params(d fencing.Device, run fencing.RunDevice) map[string]string {
	params := d.AgentParams()
	if run.Target != "" {
		params["nodename"] = run.Target
	}
	if run.PlugArg != "" {
		params[run.PlugArg] = run.Plug
	}
	return params
}
