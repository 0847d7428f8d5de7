package setup

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// TestWaysToGiveAToken: whole, and as terminals, editors and chats change it.
func TestWaysToGiveAToken(t *testing.T) {
	id, err := identity.Create("prod", "n1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	made, err := id.NewToken([]string{"10.0.0.1:7413"})
	if err != nil {
		t.Fatal(err)
	}
	token := made.Reveal()
	half := len(token) / 2
	pasted := map[string]string{
		"as printed":          token + "\n",
		"Windows line ends":   "\ufeff" + token + "\r\n",
		"wrapped":             token[:half] + "\n    " + token[half:] + "\n",
		"pretty dashes":       strings.ReplaceAll(token, "-", "–") + "\u200b",
		"blanks that hold":    "\u00a0" + token[:half] + "\u00ad" + token[half:],
		"from a wide margin":  strings.Repeat(" ", 2000) + token,
		"in capitals, quoted": "\t" + strings.ToUpper(token),
	}
	for name, text := range pasted {
		if strings.HasPrefix(name, "in capitals") {
			text = strings.Replace(text, "PROD", "prod", 1) // the cluster's name has its own case
		}
		path := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		lines := strings.SplitAfter(text, "\n")
		ask := func(string) (string, error) {
			if len(lines) == 0 {
				return "", io.EOF
			}
			line := lines[0]
			lines = lines[1:]
			return line, nil
		}
		for way, c := range map[string]struct {
			app   *console.App
			args  []string
			warns bool
		}{
			"standard input": {&console.App{In: strings.NewReader(text)}, []string{"-"}, false},
			"a file":         {&console.App{}, []string{"@" + path}, false},
			"the question":   {&console.App{Interactive: true, Ask: ask}, nil, false},
			"arguments":      {&console.App{}, strings.Fields(text), true},
		} {
			var errs strings.Builder
			c.app.Err = &errs
			got, _, err := joinToken(c.app, "crm cluster join", c.args)
			if err != nil || got.ID != made.ID {
				t.Errorf("%s, by %s: %v, %v", name, way, got, err)
			}
			if strings.Contains(errs.String(), "echo TOKEN | crm cluster join -") != c.warns {
				t.Errorf("%s, by %s, said %q", name, way, errs.String())
			}
		}
	}
}

func TestNoToken(t *testing.T) {
	question := func(string) (string, error) { return "\n", nil }
	for name, c := range map[string]struct {
		app  *console.App
		args []string
		code exit.Code
	}{
		"none, and nobody to ask": {&console.App{In: strings.NewReader("")}, nil, exit.Usage},
		"an empty input":          {&console.App{In: strings.NewReader("")}, []string{"-"}, exit.Data},
		"an empty answer":         {&console.App{Interactive: true, Ask: question}, nil, exit.Data},
		"a missing file":          {&console.App{}, []string{"@/nowhere/token"}, exit.NoInput},
		"half of it":              {&console.App{In: strings.NewReader("1-prod-8f3k")}, []string{"-"}, exit.Data},
	} {
		c.app.Err = io.Discard
		_, _, err := joinToken(c.app, "crm cluster join", c.args)
		if e, ok := errors.AsType[*exit.Error](err); !ok || e.Code != c.code {
			t.Errorf("%s: %v", name, err)
		}
	}
}
