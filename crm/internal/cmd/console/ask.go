package console

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Confirm asks a yes-or-no question. Only yes is nil.
func (a *App) Confirm(question string) error {
	if a.Yes {
		return nil
	}
	if !a.Interactive {
		return exit.Errorf(exit.Usage, "%s: nobody is here to answer; say yes beforehand with -y", question)
	}
	answer, err := a.Ask(question + " [y/N] ")
	if err != nil {
		return exit.Errorf(exit.NoInput, "reading the answer: %w", err)
	}
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return exit.Errorf(exit.Failure, "nothing was done")
}

// askLine reads an answer; an interrupt is one, too.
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
