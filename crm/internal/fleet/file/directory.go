package file

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Entry is a file of a managed directory.
type Entry struct {
	Name    string `json:"name"` // relative to the directory
	Content []byte `json:"content,omitempty"`
	Mode    uint32 `json:"mode"`
}

func (e Entry) equal(o Entry) bool {
	return e.Name == o.Name && e.Mode == o.Mode && bytes.Equal(e.Content, o.Content)
}

// Member returns the block that is equivalent to one entry. The mode of the directory's block overrides the entry's,
// but a program stays executable for those who may read it.
func (s Spec) Member(e Entry) Spec {
	mode := s.Mode
	if e.Mode&0o100 != 0 {
		mode |= mode & 0o444 >> 2
	}
	return Spec{Path: s.Path + "/" + e.Name, Content: e.Content, Mode: cmp.Or(mode, e.Mode), Owner: s.Owner}
}

// Size is the number of bytes that count towards MaxTotal.
func (s Spec) Size() int {
	size := len(s.Content)
	for _, e := range s.Entries {
		size += len(e.Name) + len(e.Content)
	}
	return size
}

// CheckName refuses a relative name that is not canonical, not printable, or leads out of its directory.
func CheckName(name string) error {
	if name == "" || path.Clean("/"+name) != "/"+name || len(name) > 1024 || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("%.80q is not a valid name for a file inside the directory", name)
	}
	return nil
}

// CheckEntries reports the first entry that cannot be installed.
func (s Spec) CheckEntries() error {
	seen := map[string]bool{}
	for _, e := range s.Entries {
		if err := cmp.Or(CheckName(e.Name), CheckPath(s.Member(e).Path)); err != nil {
			return err
		}
		if len(e.Content) > MaxSize {
			return fmt.Errorf("%.80q is larger than %d bytes", e.Name, MaxSize)
		}
		for name := e.Name; name != "."; name = path.Dir(name) {
			if seen[name] {
				return fmt.Errorf("the directory contains the name %.80q twice", name)
			}
		}
		seen[e.Name] = true
	}
	return nil
}
