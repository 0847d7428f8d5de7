package console

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// CompletionLimit keeps a TAB from hanging on a daemon that is busy.
const CompletionLimit = 2 * time.Second

// Completer is what cobra asks for the words that can follow.
type Completer = func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective)

// WordsOnly keeps a shell from offering the names of files.
const WordsOnly = cobra.ShellCompDirectiveNoFileComp

// Offer makes a completer of a function that lists the words which can follow args.
func (a *App) Offer(words func(ctx context.Context, a *App, args []string) []string) Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(ContextOf(cmd), CompletionLimit)
		defer cancel()
		return Matching(words(ctx, a, args), args, prefix), WordsOnly
	}
}

// Names asks the daemon for the words that it knows; without one there are none.
func (a *App) Names(cmd *cobra.Command) *api.Names {
	ctx, cancel := context.WithTimeout(ContextOf(cmd), CompletionLimit)
	defer cancel()
	n, err := a.API().Names(ctx)
	if err != nil {
		return &api.Names{}
	}
	return n
}

// ContextOf is a command's context. During completion it may have none.
func ContextOf(cmd *cobra.Command) context.Context {
	if ctx := cmd.Context(); ctx != nil {
		return ctx
	}
	return context.Background()
}

// CompleteNodes offers nodes.
func (a *App) CompleteNodes(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	return Matching(a.Names(cmd).Nodes, args, prefix), WordsOnly
}

// CompleteResources offers resources.
func (a *App) CompleteResources(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	n := a.Names(cmd)
	return Matching(Described(n.Resources, n.Objects), args, prefix), WordsOnly
}

// CompleteResourceThenNode offers resources, and then nodes.
func (a *App) CompleteResourceThenNode(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	switch len(args) {
	case 0:
		return a.CompleteResources(cmd, args, prefix)
	case 1:
		return a.CompleteNodes(cmd, nil, prefix)
	}
	return nil, WordsOnly
}

// CompleteOne offers what fn offers for the first argument only.
func CompleteOne(fn Completer) Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, WordsOnly
		}
		return fn(cmd, args, prefix)
	}
}

// CompleteObjects offers every named object of the configuration.
func (a *App) CompleteObjects(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	n := a.Names(cmd)
	all := slices.Concat(n.Resources, n.Fences, n.Constraints, n.Templates, n.Tags, n.Nodes)
	return Matching(Described(all, n.Objects), args, prefix), WordsOnly
}

// Described adds what an object is to its name, as cobra wants it.
func Described(names []string, objects []api.Object) []string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = name
		for _, o := range objects {
			if o.Name == name {
				out[i] = name + "\t" + o.Text
			}
		}
	}
	return out
}

// Matching are the words that begin with prefix and were not said yet.
func Matching(words, said []string, prefix string) []string {
	var out []string
	for _, w := range words {
		name, _, _ := strings.Cut(w, "\t")
		if strings.HasPrefix(name, prefix) && !slices.Contains(said, name) {
			out = append(out, w)
		}
	}
	return out
}
