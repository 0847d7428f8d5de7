package replicated

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// answer is a failure with an OCF code, or a success with a remark.
type answer struct {
	code                   agents.Code
	text                   string
	lasting, cannotRestart bool // see [agents.Result]
}

func (e answer) Error() string { return e.text }

// Says returns an error that [Steps.Run] turns into a result with this code.
func Says(code agents.Code, format string, args ...any) error {
	return answer{code: code, text: fmt.Sprintf(format, args...)}
}

// CannotRestart adds to a monitor's answer whether the server would fail to start again.
func CannotRestart(fails bool, err error) error {
	if said, ok := errors.AsType[answer](err); ok {
		said.cannotRestart = fails
		return said
	}
	return err
}

// Unstartable is the result of a validation where a server runs and would not start again. The cluster
// validates before it restarts anything, so this holds for files that were edited after the last monitor.
func Unstartable(why string) error {
	return answer{code: agents.ErrInstalled, text: why, lasting: true}
}

// Refused reports whether an error is a failure, and not a success with a remark.
func Refused(err error) bool {
	var said answer
	return err != nil && (!errors.As(err, &said) || said.code != agents.OK)
}

// result turns an operation's error into the vocabulary of agents.
func result(ctx context.Context, err error) agents.Result {
	var said answer
	switch {
	case err == nil:
		return agents.Result{Status: agents.Done}
	case errors.As(err, &said):
		return agents.Result{Status: agents.Done, Code: said.code, Reason: said.text, Lasting: said.lasting, CannotRestart: said.cannotRestart}
	case ctx.Err() != nil:
		return agents.Result{Status: agents.Cancelled, Code: agents.ErrGeneric, Reason: err.Error()}
	}
	return agents.Result{Status: agents.Done, Code: agents.ErrGeneric, Reason: err.Error()}
}

// BaseName is the resource without the number of its instance.
func BaseName(resource string) string {
	name, _, _ := strings.Cut(resource, ":")
	return name
}

// Remarks is a success with those of the texts that are not empty, or nil.
func Remarks(texts ...string) error {
	if texts = slices.DeleteFunc(texts, func(t string) bool { return t == "" }); len(texts) == 0 {
		return nil
	}
	return Says(agents.OK, "%s", strings.Join(texts, "; "))
}
