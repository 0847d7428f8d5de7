package console

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// Confirm asks a yes-or-no question, and returns nil only for yes. why is the code of the hazard; it is ""
// for an ordinary confirmation.
func (a *App) Confirm(why finding.Code, question string) error {
	if a.Yes {
		return nil
	}
	if !a.Interactive {
		return exit.Refuse(exit.Usage, cmp.Or(why, clicodes.Unconfirmed), `there is no terminal to answer "%s": confirm in advance with -y`, question)
	}
	answer, err := a.Question(why, question+" [y/N] ")
	if answer = strings.ToLower(answer); err == nil && answer != "y" && answer != "yes" {
		return exit.Errorf(exit.Failure, "nothing was done")
	}
	return err
}

// Question asks the person at the terminal for a line, whatever -y says.
func (a *App) Question(why finding.Code, prompt string) (string, error) {
	if why != "" {
		prompt = "[" + string(why) + "] " + prompt
	}
	answer, err := a.Ask(prompt)
	if err != nil {
		return "", exit.Errorf(exit.NoInput, "reading the answer: %w", err)
	}
	return strings.TrimSpace(answer), nil
}

// askLine reads an answer. An interrupt ends the wait with an error.
func (a *App) askLine(question string) (string, error) {
	fmt.Fprint(a.Err, question)
	if a.reader == nil {
		a.reader = bufio.NewReader(a.In)
	}
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, os.Interrupt)
	defer signal.Stop(interrupted)
	type answer struct {
		line string
		err  error
	}
	answers := make(chan answer, 1)
	go func() { // it outlives an interrupt only until the program ends
		line, err := a.reader.ReadString('\n')
		answers <- answer{line, err}
	}()
	select {
	case x := <-answers:
		if x.err == io.EOF && x.line != "" {
			x.err = nil
		}
		return x.line, x.err
	case <-interrupted:
		fmt.Fprintln(a.Err)
		return "", errors.New("interrupted")
	}
}
