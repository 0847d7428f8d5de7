package callback

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/screen"
)

// exited ends a command with an exit code. What there was to say has been printed.
type exited int

func (e exited) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// crmLine is one run of this program as crm, so that guards, questions and waits are those of crm.
type crmLine struct {
	args  []string
	input io.Reader // nil: the terminal, if there is one
	extra *os.File  // opened as /dev/fd/3
	out   io.Writer
}

func (c *call) run(ctx context.Context, l crmLine) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot determine the path of this program: %w", err)
	}
	cmd := exec.CommandContext(ctx, program)
	cmd.Args = append([]string{"crm"}, l.args...)
	cmd.Env = append(os.Environ(), "HOLDFAST_SOCKET="+c.socket)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = l.input, l.out, c.errs
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	if l.input == nil && c.byPerson() {
		cmd.Stdin = os.Stdin
	}
	if l.extra != nil {
		cmd.ExtraFiles = []*os.File{l.extra}
	}
	var failed *exec.ExitError
	if err = cmd.Run(); errors.As(err, &failed) && failed.Exited() {
		return exited(failed.ExitCode())
	}
	return err
}

// byPerson says whether somebody at a terminal has typed the command.
func (c *call) byPerson() bool {
	out, ok := c.out.(*os.File)
	return ok && screen.Columns(out) > 0 && screen.Columns(os.Stdin) > 0
}

// showBy prints what a crm command prints.
func (c *call) showBy(ctx context.Context, args ...string) error {
	return c.run(ctx, crmLine{args: args, out: c.out})
}

// changeBy makes a change by a crm command.
func (c *call) changeBy(ctx context.Context, args ...string) error {
	return c.carryOut(ctx, crmLine{args: args})
}

// carryOut runs a change. A person is asked what crm asks, and sees what it prints. Pacemaker's
// commands ask a script nothing and print nothing, so its questions are answered with yes, and
// its output is shown only after a failure. A refusal of crm stands for both.
func (c *call) carryOut(ctx context.Context, l crmLine) error {
	if slices.Contains(l.args, "-h") || slices.Contains(l.args, "--help") {
		return usage("crm would interpret this value as a request for help: set the value with 'crm configure edit'")
	}
	var printed bytes.Buffer
	l.out = c.out
	if !c.byPerson() {
		l.out = &printed
	}
	if c.yes || !c.byPerson() {
		l.args = append([]string{"--yes"}, l.args...)
	}
	if c.wait != "" {
		l.args = append([]string{c.wait, "--probe-first"}, l.args...) // nobody has said that nothing was moved by hand
	}
	err := c.run(ctx, l)
	if err != nil {
		_, _ = printed.WriteTo(c.errs) // there is nowhere else to say it
	}
	return err
}

// configureBy commits commands of 'crm configure' as one change. Each is a list of words. They
// can read text from /dev/fd/3: it may hold passwords, which belong in no file and no argument.
func (c *call) configureBy(ctx context.Context, commands [][]string, text string) error {
	return c.configureUntil(ctx, commands, text, quoted([]string{"commit", "--comment", cmp.Or(c.comment, c.name)})+"\n")
}

// rehearse fails where the commit of these commands would be refused, and otherwise prints nothing.
func (c *call) rehearse(ctx context.Context, commands [][]string) error {
	var said bytes.Buffer
	quiet := *c
	quiet.out, quiet.errs = io.Discard, &said
	err := quiet.configureUntil(ctx, commands, "", "plan\nrefresh\n")
	if err != nil {
		_, _ = said.WriteTo(c.errs) // there is nowhere else to say it
	}
	return err
}

func (c *call) configureUntil(ctx context.Context, commands [][]string, text, end string) error {
	lines := []string{"configure"}
	for _, words := range commands {
		if slices.ContainsFunc(words, func(w string) bool { return strings.ContainsAny(w, "\r\n") || w == "-h" || w == "--help" }) {
			return usage("this value cannot be passed on to crm: set it with 'crm configure edit'")
		}
		lines = append(lines, quoted(words))
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	go func() {
		defer w.Close()
		_, _ = io.WriteString(w, text) // crm says so if it gets only a part
	}()
	c.yes = true // the lines take the place of the terminal
	input := strings.NewReader(strings.Join(append(lines, end), "\n"))
	return c.carryOut(ctx, crmLine{args: []string{"-f", "-"}, input: input, extra: r})
}

// quoted is a line that a shell, or that of crm, splits into exactly these words.
func quoted(words []string) string {
	out := slices.Clone(words)
	for i, word := range out {
		if word != "--" && !xmlName().MatchString(word) {
			out[i] = "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
		}
	}
	return strings.Join(out, " ")
}
