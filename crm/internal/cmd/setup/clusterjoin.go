package setup

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// joinLimit bounds the conversation with the members.
const joinLimit = time.Minute

// Joined is the answer of join.
type Joined struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Started bool   `json:"started"`
}

func newClusterJoin(app *console.App) *cobra.Command {
	m := &member{version: app.Version}
	cmd := &cobra.Command{
		Use:   "join [-|@FILE|TOKEN]",
		Short: "Join this machine to a cluster",
		Long: `Join this machine to a cluster, and start the daemon if systemd is running.

` + tokenHelp,
		Example: "  echo 1-prod-8f3k… | crm cluster join -\n  crm cluster join @/run/token --name n2 --link eth0,eth1\n  ssh n1 crm cluster token | crm cluster join -",
		RunE: func(cmd *cobra.Command, args []string) error {
			token, _, err := joinToken(app, "crm cluster join", args)
			if err != nil {
				return err
			}
			return clusterJoin(cmd.Context(), app, token, m)
		},
	}
	m.flags(cmd)
	cmd.Flags().BoolVar(&m.observer, "observer", false, "join as a non-voting node, for a distant or intermittently connected machine")
	return cmd
}

func clusterJoin(ctx context.Context, a *console.App, token identity.Token, m *member) error {
	if err := m.complete(a.Force); err != nil {
		return err
	}
	if err := m.vacant(); err != nil {
		return err
	}
	if err := m.writable(); err != nil {
		return err
	}
	if err := m.join(ctx, token); err != nil {
		return err
	}
	out := &Joined{Cluster: token.Cluster, Node: m.name}
	var err error
	if out.Started, err = startDaemon(ctx, a, m); err != nil {
		return err
	}
	return a.Show(out, func() string {
		s := fmt.Sprintf("Joined %q as %s.\n", out.Cluster, out.Node)
		if !out.Started {
			s += "Start the daemon of this node:\n  " + agentCommand(m) + "\n"
		}
		return s
	})
}

// join gets this machine its identity from a member.
func (m *member) join(ctx context.Context, token identity.Token) error {
	limited, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	if _, err := daemon.JoinCluster(limited, m.place(), token); err != nil {
		return &exit.Error{Code: joinCode(err), Err: err}
	}
	return nil
}

// joinCode is the exit code of a join that failed.
func joinCode(err error) exit.Code {
	if code := placeCode(err); code != exit.CannotCreate {
		return code
	}
	if code := exit.CodeOf(err); code != exit.Failure {
		return code
	}
	return exit.Unavailable
}

// tokenHelp says how a command takes a join token.
const tokenHelp = `The token from 'crm cluster token' is read from standard input ("-"), from a file
("@FILE"), or from a prompt. You can also pass the token as an argument, but other
users of this machine can then see it in the process list.`

// joinToken finds the token of a join command. Its text comes back without what
// terminals and mail programs add.
func joinToken(a *console.App, command string, args []string) (identity.Token, string, error) {
	text, err := tokenText(a, command, args)
	if err != nil {
		return identity.Token{}, "", err
	}
	text = unwrapped(text)
	token, err := identity.ParseToken(text)
	if err != nil {
		return token, "", exit.Errorf(exit.Data, "%w", err)
	}
	return token, text, nil
}

func tokenText(a *console.App, command string, args []string) (string, error) {
	word := strings.Join(args, "")
	path, isFile := strings.CutPrefix(word, "@")
	switch {
	case isFile:
		text, err := console.ReadFile(path)
		return string(text), err
	case word == "" && !a.Interactive:
		return "", exit.Errorf(exit.Usage, "%s needs a token: pipe it in, 'echo TOKEN | %s -'", command, command)
	case word != "" && word != "-":
		a.Note("note: other users of this machine can read the token in the process list; next time, use: echo TOKEN | %s -", command)
		return word, nil
	case a.Interactive:
		return askToken(a)
	}
	text, err := a.ReadInput("-")
	return string(text), err
}

// askToken reads a token that is pasted into a terminal, where it may come in
// several lines. An empty line ends what does not become a token.
func askToken(a *console.App) (string, error) {
	question, text := "Token: ", ""
	for {
		line, err := a.Ask(question)
		if err != nil && err != io.EOF {
			return "", exit.Errorf(exit.NoInput, "reading the token: %w", err)
		}
		text += line
		if _, bad := identity.ParseToken(unwrapped(text)); bad == nil || err != nil || strings.TrimSpace(line) == "" {
			return text, nil
		}
		question = "  more: "
	}
}

// unwrapped takes out of a pasted text what belongs to its layout: blanks, line
// ends and invisible marks. Dashes that were made pretty are plain again.
func unwrapped(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r), unicode.IsControl(r), unicode.Is(unicode.Cf, r):
			return -1
		case unicode.Is(unicode.Pd, r), r == '\u2212':
			return '-'
		}
		return r
	}, text)
}
