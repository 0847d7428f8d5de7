package inspect

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/codes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobcmd"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/policy"
)

// Explain is "crm explain".
func Explain(app *console.App) *cobra.Command {
	var file, now string
	cmd := &cobra.Command{
		Use:   "explain RESOURCE [NODE] | job:JOB | CODE | codes",
		Short: "Explain the placement of a resource, or an error or warning code",
		Long: `Explain why a resource runs where it does. For every other node, show what prevents the
resource from running there, or how its score compares with the chosen node, and the smallest
change that would let it run there. With --cib, explain the cluster in a CIB file.
For a job, show what its runs are waiting for, and which nodes may run them.

Refusals, warnings and prompts include a code in brackets. For such a code, show what
it means and what to do; "codes" lists them all. This needs no daemon. A resource of
the same name takes precedence, and code:CODE always means the code.`,
		Example:           "  crm explain web\n  crm explain web n2\n  crm explain --cib pe-input-42.bz2 web\n  crm explain job:backup\n  crm explain file-exists\n  crm explain codes",
		Args:              console.Takes(1, 2, "a code, or a resource and optionally a node"),
		ValidArgsFunction: completeExplain(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			word, isCode := strings.CutPrefix(args[0], codePrefix)
			if isCode && len(args) > 1 {
				return console.WrongWords(cmd)
			} else if isCode {
				return explainCode(app, word)
			}
			if name, isJob := strings.CutPrefix(word, jobcmd.Prefix); isJob {
				return jobcmd.Explain(cmd.Context(), app, name)
			}
			x, err := explainResource(cmd.Context(), app, file, now, word, cmp.Or(args[1:]...))
			if err != nil && len(args) == 1 && file+now == "" {
				if exit.CodeOf(err) == exit.NoSuchObject && slices.Contains(jobcmd.Names(cmd.Context(), app, nil), word) {
					return jobcmd.Explain(cmd.Context(), app, word)
				}
				return codeInstead(app, word, err)
			} else if err != nil {
				return err
			}
			return app.Show(x, func() string { return explainText(x) })
		},
	}
	cmd.Flags().StringVar(&file, "cib", "", "explain the cluster of a CIB file, \"-\" for standard input")
	cmd.Flags().StringVar(&now, "now", "", "with --cib: evaluate the cluster at this RFC 3339 time (default: the CIB's timestamp, or the current time)")
	return cmd
}

// explainResource asks the daemon, or decides on a file.
func explainResource(ctx context.Context, a *console.App, file, now, resource, node string) (*api.Explanation, error) {
	if file == "" {
		if now != "" {
			return nil, exit.Errorf(exit.Usage, "--now requires --cib: a live cluster uses the current time")
		}
		return a.API().Explain(ctx, resource, node)
	}
	doc, err := ReadCIB(a, file)
	if err != nil {
		return nil, err
	}
	at, err := DecisionTime(now, doc)
	if err != nil {
		return nil, err
	}
	in := policy.Input{Now: at, Config: doc.Config, Status: doc.Status}
	x, err := policy.Explain(in, resource, node)
	if err != nil {
		return nil, exit.Errorf(exit.NoSuchObject, "%s: %w", file, err)
	}
	return &api.Explanation{Explanation: x, Fixes: advice.Fixes(in, x)}, nil
}

func explainText(x *api.Explanation) string {
	var b strings.Builder
	b.WriteString(x.Text())
	if len(x.Settings) > 0 {
		b.WriteString("Manual rules:\n")
		for _, m := range x.Settings {
			by := ""
			if m.Author != "" {
				by = ", by " + m.Author
			}
			fmt.Fprintf(&b, "  %s%s (undo: %s)\n", m.Text, by, m.Undo)
		}
	}
	return b.String()
}

const (
	codePrefix = "code:" // marks a word as a code, whatever the resources are called
	allCodes   = "codes"
)

func codeNames() []string {
	return lists.Map(codes.All(), func(x finding.Explanation) string { return string(x.Code) })
}

// explainCode prints what a code means, or lists all codes.
func explainCode(a *console.App, word string) error {
	if word == "" || word == allCodes {
		all := codes.All()
		return a.Show(all, func() string {
			rows := lists.Map(all, func(x finding.Explanation) []string { return []string{string(x.Code), x.Meaning} })
			return console.Table(rows)
		})
	}
	x, known := codes.Explain(finding.Code(word))
	if !known {
		if near := nearest.Name(word, codeNames()); near != "" {
			return exit.Errorf(exit.NoSuchObject, "there is no code %q: did you mean %s?", word, near)
		}
		return exit.Errorf(exit.NoSuchObject, "there is no code %q (see: crm explain codes)", word)
	}
	return a.Show(x, func() string { return fmt.Sprintf("%s\n  %s\nWhat to do\n  %s\n", x.Code, x.Meaning, x.Remedy) })
}

// codeInstead takes a word for a code, after the daemon has failed to explain a resource of that name.
func codeInstead(a *console.App, word string, failure error) error {
	word = strings.Trim(word, "[]") // as it stands in a message
	if _, known := codes.Explain(finding.Code(word)); known || word == allCodes {
		return explainCode(a, word)
	}
	if near := nearest.Name(word, codeNames()); near != "" && strings.Contains(word, "-") {
		a.Note("note: a message code has the same name; to look it up: crm explain %s", near)
	}
	return failure
}

// completeExplain offers resources and then nodes. Codes are many, so they are offered once a letter is typed.
func completeExplain(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		words, directive := a.CompleteResourceThenNode(cmd, args, prefix)
		if len(args) > 0 || prefix == "" && len(words) > 0 {
			return words, directive
		}
		offered, lead := []string{allCodes}, ""
		if strings.HasPrefix(prefix, "j") {
			for _, name := range jobcmd.Names(console.ContextOf(cmd), a, nil) {
				offered = append(offered, jobcmd.Prefix+name)
			}
		}
		if strings.HasPrefix(prefix, codePrefix) {
			lead = codePrefix
		}
		for _, name := range codeNames() {
			offered = append(offered, lead+name)
		}
		return append(words, console.Matching(offered, nil, prefix)...), directive
	}
}

// ReadCIB reads a CIB file; "-" is standard input.
func ReadCIB(app *console.App, file string) (*cib.Document, error) {
	input := app.In
	if file == "-" {
		file = "standard input"
	} else {
		f, err := os.Open(file)
		if err != nil {
			return nil, console.FileError(err)
		}
		defer f.Close()
		input = f
	}
	doc, err := cib.Read(input, file)
	if err != nil {
		return nil, exit.Errorf(exit.Data, "%w", err)
	}
	return doc, nil
}

// DecisionTime is the flag's, else the document's, else the present.
func DecisionTime(flag string, doc *cib.Document) (time.Time, error) {
	if flag != "" {
		at, err := time.Parse(time.RFC3339, flag)
		if err != nil {
			return at, exit.Errorf(exit.Usage, "--now %q is not an RFC 3339 time such as 2026-07-01T00:00:00Z", flag)
		}
		return at, nil
	}
	if !doc.ExecutionDate.IsZero() {
		return doc.ExecutionDate, nil
	}
	return time.Now().UTC().Truncate(time.Second), nil
}
