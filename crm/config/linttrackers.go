package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintTrackers objects to an environment with which the loop of an imported tracker cannot work. Its script
// would count as failed on all nodes, or never.
func (d *decoder) lintTrackers() {
	d.objectTo(func(c *policy.Config) (out []objection) {
		var tested []string
		for _, con := range c.Constraints {
			if con.Location != nil {
				tested = append(tested, policy.TestedAttributes(con.Location.Rules...)...)
			}
		}
		for _, w := range fullResources(c) {
			env, err := program.Variables(w.params["environment"])
			if err != nil || len(env) == 0 || !strings.Contains(w.params["command"], "/run/holdfast-track-$ATTRIBUTE") {
				continue
			}
			why := trackerFault(env)
			if env["ATTRIBUTE"] != w.id && (slices.Contains(tested, w.id) || !slices.Contains(tested, env["ATTRIBUTE"])) {
				why = "no rule would get the script's results; write ATTRIBUTE=" + w.id
			} else if ready := w.params["ready"]; ready != "" && env["RESULT"] != ready {
				why = "the start waits for the file of ready; write RESULT=" + ready
			}
			if why != "" {
				out = append(out, objection{key: "tracker " + w.id + why, pos: w.at("environment"), title: "Wrong tracked script", text: why, forcing: true})
			}
		}
		return out
	})
}

func trackerFault(env map[string]string) string {
	for _, name := range []string{"INTERVAL", "TIMEOUT"} {
		if seconds, err := strconv.ParseFloat(strings.TrimSuffix(env[name], "s"), 64); err != nil || seconds <= 0 {
			return fmt.Sprintf("%s is %q; write seconds, such as 2 or 0.5", name, env[name])
		}
	}
	for _, name := range []string{"FALL", "RISE"} {
		if _, err := strconv.ParseUint(env[name], 10, 31); err != nil {
			return fmt.Sprintf("%s is %q; write a number of results, such as 2", name, env[name])
		}
	}
	if first := env["FIRST"]; first != "" && first != "fails" && first != "passes" {
		return fmt.Sprintf("FIRST is %q; write fails, or leave it out", first)
	}
	if !isOneCommand(env["SCRIPT"]) {
		return `SCRIPT must be one program with its arguments; for a shell's syntax, write SCRIPT=\"sh -c 'ONE || OTHER'\"`
	}
	return ""
}

func isOneCommand(line string) bool {
	file, err := syntax.NewParser().Parse(strings.NewReader(line), "")
	if err != nil || len(file.Stmts) != 1 || file.Stmts[0].Negated {
		return false
	}
	command, simple := file.Stmts[0].Cmd.(*syntax.CallExpr)
	return simple && len(command.Assigns) == 0 && len(file.Stmts[0].Redirs) == 0
}
