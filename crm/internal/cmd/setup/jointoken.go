package setup

import (
	"io"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// tokenHelp says how a command takes a join token.
const tokenHelp = `The token that 'crm cluster token' printed is read from standard input ("-"), from
a file ("@FILE"), or asked for on a terminal. It may be an argument as well, but
while the command runs every user of this machine can read its arguments.`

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
		a.Note("note: other users of this machine can read the token while this runs; next time: echo TOKEN | %s -", command)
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
