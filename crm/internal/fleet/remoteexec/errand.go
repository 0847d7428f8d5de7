package remoteexec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/bytesize"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// Limits of an errand.
const (
	DefaultTimeout = 10 * time.Minute
	MaxTimeout     = 24 * time.Hour
	MaxInput       = 4 << 20
	MaxOutput      = 1 << 20 // of each node; the rest is counted
	MaxFile        = 4 << 30
)

// Errand is a *Run, a *Put or a *Get.
type Errand interface {
	// Head is what all errands have.
	Head() *Order
	// Check says what is wrong with it on any node.
	Check() error
	// Summary is for the audit, which everybody may read who may look.
	Summary() string
	// String is for the journal.
	String() string

	do(ctx context.Context, h *Host, content io.Reader, tell func(Progress)) Outcome
}

// Order says where an errand is done, and for how long.
type Order struct {
	On        string `json:"on"`                   // a node set, such as n[1-3] or @all
	TimeoutMS int64  `json:"timeout-ms,omitempty"` // for each node; 10 minutes by default
	By        string `json:"by,omitempty"`         // who has asked; it counts only between members
}

// Head implements Errand.
func (o *Order) Head() *Order { return o }

// Timeout is how long each node has.
func (o *Order) Timeout() time.Duration {
	return cmp.Or(time.Duration(o.TimeoutMS)*time.Millisecond, DefaultTimeout)
}

func (o *Order) check() error {
	if o.TimeoutMS < 0 || o.TimeoutMS > MaxTimeout.Milliseconds() {
		return errors.New("the timeout must be at most 24 hours")
	}
	return nil
}

// Run is a command.
type Run struct {
	Order
	Command []string `json:"command"`         // the program and its arguments; no shell reads them
	User    string   `json:"user,omitempty"`  // USER or USER:GROUP; root by default
	Input   []byte   `json:"input,omitempty"` // its standard input, up to 4 MiB
	Live    bool     `json:"live,omitempty"`  // send all output, and not only the first MiB of each node
}

// Shell is the command by which a shell reads a line.
func Shell(line string) []string { return []string{"/bin/sh", "-c", line} }

// Check implements Errand.
func (r *Run) Check() error {
	switch {
	case len(r.Command) == 0 || r.Command[0] == "":
		return errors.New("the command is missing")
	case slices.ContainsFunc(r.Command, func(word string) bool { return strings.Contains(word, "\x00") }):
		return errors.New("a command cannot contain a NUL character")
	case len(r.Input) > MaxInput:
		return fmt.Errorf("the input is larger than %s: copy it to the nodes with 'crm cp'", bytesize.Text(MaxInput))
	}
	return r.check()
}

// Summary names the program alone, since nothing marks every password among arguments.
func (r *Run) Summary() string {
	text := "run " + plain.Line(r.Command[0], 80)
	if r.User != "" {
		text += " as " + plain.Line(r.User, 40)
	}
	return text
}

// String implements Errand.
func (r *Run) String() string {
	line := program.Line(r.Command)
	if secretive.Value(strings.Join(r.Command, " ")) {
		line = secretive.Command(strings.Fields(strings.Join(r.Command, " ")))
	}
	return fmt.Sprintf("run as %s: %s", cmp.Or(r.User, "root"), line)
}

// Put is a file to upload to the nodes. Missing directories are created.
type Put struct {
	Order
	Path    string `json:"path"`
	Name    string `json:"name,omitempty"`     // the file name to use on nodes where the path is a directory
	Size    int64  `json:"size"`               // up to 4 GiB
	Sum     string `json:"sum"`                // SHA-256, in hexadecimal
	Mode    string `json:"mode,omitempty"`     // such as 0640; by default that of the file that is replaced
	NewMode string `json:"new-mode,omitempty"` // the default where none is replaced; else 0644
	Owner   string `json:"owner,omitempty"`    // USER, USER:GROUP or :GROUP; by default that of the file that is replaced, else root

	Recursive bool `json:"recursive,omitempty"` // the content is a tar archive of a directory
	Preserve  bool `json:"preserve,omitempty"`  // the modes and owners in the archive are the defaults
}

// Check implements Errand.
func (p *Put) Check() error {
	if p.Size < 0 || p.Size > MaxFile {
		return fmt.Errorf("the file size must be at most %s", bytesize.Text(MaxFile))
	}
	for _, mode := range []string{p.Mode, p.NewMode} {
		if mode != "" && modeBits(mode) == 0 {
			return fmt.Errorf("%.20q is not a file mode such as 0640", mode)
		}
	}
	return cmp.Or(checkPath(p.Path), p.check())
}

// modeBits is 0 for what is no mode.
func modeBits(octal string) uint32 {
	bits, err := strconv.ParseUint(octal, 8, 12)
	if err != nil {
		return 0
	}
	return uint32(bits)
}

// Summary implements Errand.
func (p *Put) Summary() string { return "write " + plain.Line(p.Path, 200) }

// String implements Errand.
func (p *Put) String() string {
	return fmt.Sprintf("write %s: %d bytes, SHA-256 %s", p.Path, p.Size, p.Sum)
}

// Get is a file of the nodes. It comes as their standard output.
type Get struct {
	Order
	Path string `json:"path"`
	Most int64  `json:"most,omitempty"` // a larger file fails; 4 GiB by default

	Recursive bool `json:"recursive,omitempty"` // the path is a directory, which is sent as a tar archive
}

// Check implements Errand.
func (g *Get) Check() error {
	if g.Most < 0 || g.Most > MaxFile {
		return fmt.Errorf("the file size must be at most %s", bytesize.Text(MaxFile))
	}
	return cmp.Or(checkPath(g.Path), g.check())
}

// Summary implements Errand.
func (g *Get) Summary() string { return "read " + plain.Line(g.Path, 200) }

// String implements Errand.
func (g *Get) String() string { return "read " + g.Path }

func checkPath(p string) error {
	if !path.IsAbs(p) || strings.HasSuffix(p, "/") || len(p) > 4096 || strings.Contains(p, "\x00") {
		return fmt.Errorf("%.80q is not an absolute file path", p)
	}
	return nil
}
