package operate

import (
	"cmp"
	"context"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents/ocf"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// plainFolder matches a path that needs no quoting. The shell library of the OCF agents uses it unquoted.
var plainFolder = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^/[\w./-]+$`) })

// traceRequest selects operations of a resource. An empty field selects all.
type traceRequest struct {
	resource, op, interval string
	folder                 string
	off                    bool
}

func newResourceTrace(app *console.App) *cobra.Command {
	return traceCommand(app, false, &cobra.Command{
		Use:   "trace NAME [OPERATION [INTERVAL]] [DIRECTORY]",
		Short: "Record each shell command of an OCF agent",
		Long: `Make an OCF shell agent record each of its commands, in one file per call,
in ` + ocf.TraceFolder + `/TYPE on the node where it runs. Without an operation, the
monitors are traced, which restarts nothing. Turning tracing of "start" on or off restarts
the resource, after you confirm the plan. It also traces stops and demotions, which always
use the parameters of the start.

The command sets the parameter trace_ra of the operations. Traces contain the resource's passwords
and secrets. Only root can read them, unless DIRECTORY/TYPE already exists. They are never removed
automatically: run 'crm resource untrace', then delete the files.`,
		Example: "  crm resource trace db\n  crm resource trace db monitor 10s /var/tmp/traces",
	})
}

func newResourceUntrace(app *console.App) *cobra.Command {
	return traceCommand(app, true, &cobra.Command{
		Use:     "untrace NAME [OPERATION [INTERVAL]]",
		Short:   "Stop tracing an agent; the trace files are kept",
		Example: "  crm resource untrace db",
	})
}

func traceCommand(a *console.App, off bool, cmd *cobra.Command) *cobra.Command {
	cmd.Args = console.Takes(1, 4, "a resource and, optionally, an operation")
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return console.Matching(configure.Operations, nil, prefix), console.WordsOnly
		}
		return console.CompleteOne(a.CompleteResources)(cmd, args, prefix)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r, words := traceRequest{off: off}, slices.Clone(args)
		if last := len(words) - 1; last > 0 && strings.Contains(words[last], "/") {
			r.folder, words = words[last], words[:last]
		}
		padded := append(words, "", "")
		r.resource, r.op, r.interval = padded[0], padded[1], padded[2]
		_, wrongInterval := console.ParseDuration(cmp.Or(r.interval, "0"))
		switch {
		case len(words) > 3 || wrongInterval != nil:
			return console.WrongWords(cmd)
		case r.op != "" && !slices.Contains(configure.Operations, r.op):
			return exit.Errorf(exit.Usage, "%q is not an operation; valid operations: %s", r.op, strings.Join(configure.Operations, ", "))
		case (r.op == "stop" || r.op == "demote") && !off:
			return exit.Errorf(exit.NotApplicable, "a %s operation is traced only if the start operation is traced, which restarts the resource: crm resource trace %s start", r.op, r.resource)
		case r.folder != "" && !plainFolder().MatchString(r.folder):
			return exit.Errorf(exit.Usage, "the directory %q must be an absolute path of letters, digits, dots, dashes and underscores", r.folder)
		}
		return traceAgent(cmd.Context(), a, cmd.Name()+" "+strings.Join(args, " "), r)
	}
	return cmd
}

func traceAgent(ctx context.Context, a *console.App, comment string, r traceRequest) error {
	d, err := configure.PresentDecoded(ctx, a)
	if err != nil {
		return err
	}
	rsc := state.FindResource(d.Policy, r.resource)
	switch {
	case rsc == nil:
		return exit.Errorf(exit.NoSuchObject, "there is no resource %s", r.resource)
	case rsc.Kind != policy.Primitive:
		return exit.Errorf(exit.NotApplicable, "%s has no agent of its own: specify one of its members", r.resource)
	case rsc.Template != "" && !r.off:
		return exit.Errorf(exit.NotApplicable, "%s takes its operations from a template, so they can only be traced together, which restarts the resource: crm resource param %[1]s set trace_ra 1", r.resource)
	case rsc.Class != "ocf" && !r.off:
		return exit.Errorf(exit.NotApplicable, "only OCF agents can be traced; for %s see 'crm history logs', or run its agent with 'crm resource debug'", r.resource)
	}
	err = configure.EditConfig(ctx, a, comment, func(set config.Set) (config.Set, []string, error) {
		out, err := r.apply(set)
		return out, nil, err
	})
	if err == nil && !r.off {
		a.Note("Traces go to %s on the node where %s runs, until 'crm resource untrace %[2]s'.", path.Join(cmp.Or(r.folder, ocf.TraceFolder), rsc.Type), r.resource)
	}
	return err
}

func (r traceRequest) apply(set config.Set) (config.Set, error) {
	_, source, err := config.Source(set, r.resource)
	if err != nil {
		return set, err
	}
	text, lines := []byte(source), "trace_ra = 1\n"
	if r.folder != "" {
		lines += `trace_dir = "` + r.folder + "\"\n"
	}
	ops := r.operations(hclindex.Ops(text))
	if len(ops) == 0 && !r.off {
		return set, exit.Errorf(exit.NotApplicable, "%s has no such monitor: see 'crm configure show %[1]s', or name another operation", r.resource)
	}
	for _, op := range ops {
		if text = hclindex.DeleteOpParams(text, op, "trace_ra", "trace_dir"); !r.off {
			text = hclindex.AddOpParams(text, op, lines)
		}
	}
	if string(text) == source {
		return set, nil
	}
	return config.ReplaceBlock(set, r.resource, string(config.Format(text)))
}

// operations are those of a resource that the request means, and the one that it would add.
func (r traceRequest) operations(have []hclindex.Op) []hclindex.Op {
	length := func(interval string) int64 { d, _ := console.ParseDuration(interval); return int64(d) }
	probe := r.op == "probe" || r.op == "monitor" && r.interval != "" && length(r.interval) == 0
	out := slices.DeleteFunc(slices.Clone(have), func(op hclindex.Op) bool {
		recurs := op.Interval == "?" || length(op.Interval) > 0
		switch {
		case probe:
			return op.Name != "monitor" || recurs
		case r.op == "":
			return !r.off && !recurs
		}
		return op.Name != r.op || r.op == "monitor" && (!recurs || r.interval != "" && length(op.Interval) != length(r.interval))
	})
	missing := hclindex.Op{Name: cmp.Or(r.op, "monitor")}
	if probe {
		missing = hclindex.Probe
	}
	if missing != (hclindex.Op{Name: "monitor"}) && !slices.ContainsFunc(out, func(op hclindex.Op) bool { return op.Name == missing.Name }) {
		out = append(out, missing)
	}
	return out
}
