package console

import (
	"bufio"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// App is what every command works with: the streams, what is known of them,
// and the choices that hold for the whole tree.
type App struct {
	In  io.Reader
	Out io.Writer
	Err io.Writer

	// Interactive says that In is a terminal: somebody can answer questions.
	Interactive bool

	// Terminal says that Out is a terminal: people read it.
	Terminal bool

	// Color and ErrColor allow colours on Out and Err: each is a terminal and
	// the environment does not set NO_COLOR.
	Color    bool
	ErrColor bool

	// Output is the global flag -o: Text unless told otherwise.
	Output Format

	// Yes answers every question with yes; Force overrides safety checks.
	Yes   bool
	Force bool

	// Wait is how long a change is followed; 0 is without limit. NoWait returns
	// as soon as a change is in the log.
	Wait   WaitTime
	NoWait bool

	// Socket is the daemon's control socket.
	Socket string
	remote remote // if set, it replaces Socket

	// Draft is the working copy that configure commands edit inside of the shell;
	// nil: they commit.
	Draft *Draft

	// Ask puts a question to the person at the terminal; the shell replaces it.
	Ask func(question string) (string, error)

	Version string            // of this program
	As      string            // --as: the name of the document that is read
	Origins map[string]string // the files that documents were read from, "-" for standard input
	Secrets map[string][]byte // the values that the command commits with its documents
	Loads   bool              // the command brings whole texts: "apply" or "configure load"
	Redoes  bool              // a commit that another one has overtaken is made anew, see redo
	Told    []string          // the findings that this command has printed

	InUse     *string           // the draft on the cluster that is worked on; the lines of a shell share it
	preferred map[string]string // see "crm options"; shared in the same way
	probe     bool              // before a maintenance ends, although the change is not waited for
	waitGiven bool              // -w or --no-wait was typed, for this command or its shell

	InShell  bool // commands are lines of the shell or of a batch
	InBatch  bool // they are lines of a file: the user is not asked about the file itself
	client   *api.Client
	clientOf remote // what client was made for: a line of the shell may name another cluster
	reader   *bufio.Reader
}

// NewApp looks at the streams once.
func NewApp(in io.Reader, out, errs io.Writer) *App {
	colors := os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	a := &App{
		In: in, Out: out, Err: errs,
		Interactive: isTerminal(in),
		Terminal:    isTerminal(out),
		Color:       colors && isTerminal(out),
		ErrColor:    colors && isTerminal(errs),
		Output:      Text,
		Socket:      defaultSocket(),
		remote:      remoteFromEnvironment(),
	}
	a.Ask, a.InUse = a.askLine, new(os.Getenv("CIB_shadow"))
	return a
}

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetTermios(int(file.Fd()), unix.TCGETS)
	return err == nil
}

// StoredDraft is the draft on the cluster that a working copy was made from.
type StoredDraft struct {
	Name     string
	Revision uint64
	Set      config.Set // as it was opened
}

// DraftInUse is the name of the draft that commands work on, or "" for the live cluster.
func (a *App) DraftInUse() string {
	if a.InUse == nil || *a.InUse == state.LiveDraft {
		return ""
	}
	return *a.InUse
}

// Text is the working copy as a draft stores it.
func (d *Draft) Text() state.DraftText {
	return state.DraftText{Base: d.Base.Documents, Documents: api.Documents(d.Set)}
}

// Draft is a working copy of the configuration, bound to the version that it
// was made from.
type Draft struct {
	Base  *api.Configuration
	Set   config.Set
	Dirty bool

	Stored *StoredDraft // nil: it is a copy of the configuration in force
	Named  []Attribute  // what commands have set or removed by name
}

// Attribute is a value of the text that a setting can override.
type Attribute struct {
	Kind   string // "options", "property" (one that agents keep), "resource" or "node"
	Object string // empty for an option
	Name   string
}
