package console

import (
	"errors"
	"io"
	"os"

	"golang.org/x/term"
)

// ErrNoTerminal means that a password cannot be prompted for.
var ErrNoTerminal = errors.New("standard input is not a terminal")

// ReadPassword prompts for a line without echo. It restores the terminal after an interrupt too.
func (a *App) ReadPassword(prompt string) ([]byte, error) {
	in, isFile := a.In.(*os.File)
	if !isFile || !term.IsTerminal(int(in.Fd())) {
		return nil, ErrNoTerminal
	}
	before, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return nil, err
	}
	defer func() { _ = term.Restore(int(in.Fd()), before) }() // nothing more can be done
	value, err := term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{in, a.Err}, "").ReadPassword(prompt)
	return []byte(value), err
}
