package repotest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// notice matches the lines by which a copied file names its owner or its licence.
var notice = regexp.MustCompile(`(?i)copyright\s+(\(c\)|©|\d{4}|.*\b(19|20)\d\d\b)|©\s*\d{4}|\(c\)\s*(19|20)\d\d|spdx-license-id|licensed under the|all rights reserved|@license`)

// Libraries are imported, never copied. So no file has a notice, except for those that state our own licence.
func TestNoFileHasAnotherCopyright(t *testing.T) {
	ours := map[string]bool{"LICENSE": true, "packaging/dist/templates/copyright": true, "internal/repotest/copyright_test.go": true}
	built := map[string]bool{".git": true, "bin": true, "dist": true, "vendor": true}
	read := 0
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && built[path]:
			return fs.SkipDir
		case !d.Type().IsRegular() || ours[path]:
			return nil
		}
		content, err := os.ReadFile(filepath.Join(root, path))
		text := strings.ToLower(string(content))
		if read++; strings.Contains(text, "\x00") { // a program or an archive
			return err
		}
		for line := range strings.Lines(text) {
			// The pattern is slow, so it sees only the lines that may match.
			for _, word := range []string{"copyright", "©", "(c)", "license", "reserved"} {
				if strings.Contains(line, word) && notice.MatchString(line) {
					t.Errorf("%s has a notice of copyright or licence: %.100s", path, line)
					return nil
				}
			}
		}
		return err
	})
	if err != nil || read < 100 {
		t.Fatalf("%d files were read: %v", read, err)
	}
}
