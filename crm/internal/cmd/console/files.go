package console

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/durable"
)

// maxDocument bounds what is read from one file, in bytes.
const maxDocument = 8 << 20

// ReadFile reads a file of limited size.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, FileError(err)
	}
	defer f.Close()
	return Bounded(f, path)
}

// Bounded reads a stream of limited size. name is for errors.
func Bounded(in io.Reader, name string) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, maxDocument+1))
	if err != nil {
		return nil, exit.Errorf(exit.NoInput, "reading %s: %w", name, err)
	}
	if len(text) > maxDocument {
		return nil, exit.Errorf(exit.Data, "%s is larger than %d bytes", name, maxDocument)
	}
	return text, nil
}

// FileError gives the error of opening a file its exit code.
func FileError(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return exit.Errorf(exit.NoPermission, "%w", err)
	}
	return exit.Errorf(exit.NoInput, "%w", err)
}

// WriteFile is how every command writes a file that was named on its line. Invariant: what is in
// an existing file is lost only where the person said -F, and then only for the whole new text.
// A pipe or a character device, such as /dev/null, has nothing to lose. A disk has.
func (a *App) WriteFile(path string, text []byte, mode fs.FileMode) error {
	return a.WriteStream(path, whole(text), mode)
}

func whole(text []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	}
}

// WriteStream is [App.WriteFile] for a text that is too large to hold. An [exit.Error] of text keeps its code.
func (a *App) WriteStream(path string, text func(io.Writer) error, mode fs.FileMode) error {
	info, err := os.Stat(path)
	switch {
	case err == nil && info.IsDir():
		return exit.Errorf(exit.CannotCreate, "%s is a directory: specify a file", path)
	case err == nil && info.Mode().Type() == fs.ModeDevice && !a.Force:
		return exit.Refuse(exit.Exists, clicodes.FileExists, "%s is a disk: specify a file, or overwrite the disk with -F", path)
	case err == nil && !info.Mode().IsRegular():
		err = writeInto(path, os.O_WRONLY, text, mode)
	case err == nil && !a.Force:
		return exit.Refuse(exit.Exists, clicodes.FileExists, "%s exists: replace it with -F", path)
	case err == nil:
		if path, err = filepath.EvalSymlinks(path); err == nil {
			err = replaceFile(path, text, mode)
		}
	default:
		if err = writeInto(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, text, mode); err != nil && !errors.Is(err, fs.ErrExist) {
			_ = os.Remove(path) // half a file helps nobody, and there was none
		}
	}
	switch {
	case errors.Is(err, fs.ErrExist): // a symbolic link to nowhere, or somebody was faster
		return exit.Refuse(exit.Exists, clicodes.FileExists, "%s exists: replace it with -F", path)
	case err != nil && !errors.As(err, new(*exit.Error)):
		return exit.Errorf(exit.CannotCreate, "%w", err)
	}
	return err
}

// writeInto writes to what the flags open, down to the disk.
func writeInto(path string, flags int, text func(io.Writer) error, mode fs.FileMode) error {
	f, err := os.OpenFile(path, flags, mode)
	if err != nil {
		return err
	}
	err = text(f)
	if flags&os.O_CREATE != 0 {
		err = errors.Join(err, f.Sync(), durable.SyncName(path))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// replaceFile replaces a file as a whole. The new file does not inherit the permissions: the old
// one may have been open to all, and the new one may hold secrets.
func replaceFile(path string, text func(io.Writer) error, mode fs.FileMode) error {
	return durable.Replace(path, mode, func(f *os.File) error { return text(f) })
}

// ReadInput reads a file, or standard input for "-".
func (a *App) ReadInput(name string) ([]byte, error) {
	if name == "-" {
		return Bounded(a.In, "standard input")
	}
	return ReadFile(name)
}

// OpenInput is [App.ReadInput] for a text that is too large to hold.
func (a *App) OpenInput(name string) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(a.In), nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, FileError(err)
	}
	return f, nil
}

// AsWritten is the text of a document as UTF-8 with line feeds: some editors mark
// their files or save them in the encodings of their systems, and where lines end with
// carriage returns alone, the first comment would go on to the end.
func AsWritten(text []byte) []byte {
	if wide, ok := fromUTF32(text); ok {
		text = wide
	} else if order := widths(text); order != nil {
		units := make([]uint16, len(text)/2)
		for i := range units {
			units[i] = order.Uint16(text[2*i:])
		}
		text = []byte(string(utf16.Decode(units)))
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if !utf8.Valid(text) {
		text = fromWindows(text)
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text
}

// widths is the order of the bytes of UTF-16, or nil for other texts. Some editors leave the mark
// out; then every other byte of the beginning is zero, for a configuration begins with ASCII.
func widths(text []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(text, []byte("\xff\xfe")):
		return binary.LittleEndian
	case bytes.HasPrefix(text, []byte("\xfe\xff")):
		return binary.BigEndian
	case len(text) < 8 || len(text)%2 != 0:
		return nil
	}
	var zeros [2]int
	for i, b := range text[:8] {
		if b == 0 {
			zeros[i%2]++
		}
	}
	switch zeros {
	case [2]int{0, 4}:
		return binary.LittleEndian
	case [2]int{4, 0}:
		return binary.BigEndian
	}
	return nil
}

// windows are the characters 0x80 to 0x9f of the code page 1252. All others are those of ISO 8859-1,
// and so of Unicode; what the page does not define stays as it is there.
const windows = "€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ"

// fromWindows reads a text in the encoding that Western Windows and older Linux systems have.
func fromWindows(text []byte) []byte {
	high := []rune(windows)
	out := make([]rune, len(text))
	for i, b := range text {
		out[i] = rune(b)
		if b >= 0x80 && b < 0xa0 {
			out[i] = high[b-0x80]
		}
	}
	return []byte(string(out))
}

// fromUTF32 converts a text that begins with a byte-order mark of UTF-32.
func fromUTF32(text []byte) (out []byte, ok bool) {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		if len(text) >= 4 && order.Uint32(text) == 0xfeff {
			for ; len(text) >= 4; text = text[4:] {
				out = utf8.AppendRune(out, rune(order.Uint32(text)))
			}
			return out, true
		}
	}
	return nil, false
}
