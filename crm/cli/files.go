package cli

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// maxDocument bounds what is read from one file, in bytes.
const maxDocument = 8 << 20

// readDocuments reads configuration files; folders stand for their *.hcl files,
// "-" for standard input.
func readDocuments(a *App, paths []string) ([]config.Document, error) {
	return documentsIn(a, paths, nil)
}

// documentsIn is readDocuments with the texts of some paths read already.
func documentsIn(a *App, paths []string, texts map[string][]byte) ([]config.Document, error) {
	var docs []config.Document
	a.origins = map[string]string{}
	for _, path := range paths {
		found, err := readPath(a, path, texts)
		if err != nil {
			return nil, err
		}
		if a.as != "" && (len(paths)*len(found) != 1 || filepath.Base(a.as) != a.as) {
			return nil, exitf(ExitUsage, "--as names the document of one file: a name without a folder, and no file that holds several documents")
		}
		for _, d := range found {
			if isBackup(string(d.Text)) {
				return nil, exitf(ExitData, "%s is a backup; put it into force with: crm cluster restore %[1]s", path)
			}
			if format := importer.Recognize(d.Text); format.Foreign() {
				return nil, exitf(ExitData, "%s looks like %s; translate it first: crm import %[1]s > cluster.hcl", path, format)
			}
			if slices.ContainsFunc(docs, func(o config.Document) bool { return o.Name == d.Name }) {
				return nil, exitf(ExitUsage, "two of the files are named %s, and documents are told apart by their names", d.Name)
			}
			docs = append(docs, d)
			if a.origins[d.Name] == "" {
				a.origins[d.Name] = path
			}
		}
	}
	return docs, nil
}

func readPath(a *App, path string, texts map[string][]byte) ([]config.Document, error) {
	name := cmp.Or(a.as, filepath.Base(path))
	if path == "-" {
		name = cmp.Or(a.as, inputName)
	}
	if text, ok := texts[path]; ok {
		return documentsOf(name, text), nil
	}
	if path == "-" {
		text, err := bounded(a.In, "standard input")
		return documentsOf(name, asWritten(text)), err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fileError(err)
	}
	if !info.IsDir() {
		text, err := readFile(path)
		return documentsOf(name, asWritten(text)), err
	}
	files, err := filepath.Glob(filepath.Join(path, "*.hcl"))
	if err != nil || len(files) == 0 {
		return nil, exitf(ExitNoInput, "the folder %s has no .hcl files", path)
	}
	var docs []config.Document
	for _, f := range files {
		text, err := readFile(f)
		if err != nil {
			return nil, err
		}
		docs = append(docs, config.Document{Name: cmp.Or(a.as, filepath.Base(f)), Text: asWritten(text)})
		a.origins[docs[len(docs)-1].Name] = f
	}
	return docs, nil
}

// documentsOf are the documents that 'configure save' put into a file, or the file itself as
// one document. A heading that only says the file's own name is a comment in it.
func documentsOf(name string, text []byte) []config.Document {
	docs, several := splitDocuments(string(text))
	if !several || len(docs) == 1 && docs[0].Name == name {
		return []config.Document{{Name: name, Text: text}}
	}
	return docs
}

// notEmpty refuses files without a word in them, as a failed download leaves: in the
// place of a document, they would remove all that it held. One that is empty already may be.
func notEmpty(a *App, set config.Set, docs []config.Document) error {
	for _, d := range docs {
		old, known := set.Document(d.Name)
		if blank := len(bytes.TrimSpace(d.Text)) == 0; blank && !a.Force && (!known || len(bytes.TrimSpace(old.Text)) > 0) {
			return exitf(ExitData, "%s is empty, and would remove what the document of that name holds: use 'crm configure delete', or say --force", d.Name)
		}
	}
	return nil
}

// unmasked refuses a text with the mask that 'show obscure:' and 'crm report' print for a password:
// it would become the password. A configuration that has such a value already may keep it.
func unmasked(set config.Set, text []byte) error {
	mask := []byte(`"` + secretive.Hidden + `"`)
	at := bytes.Index(text, mask)
	if at < 0 || slices.ContainsFunc(set.Documents, func(d config.Document) bool { return bytes.Contains(d.Text, mask) }) {
		return nil
	}
	line, _, _ := bytes.Cut(text[bytes.LastIndexByte(text[:at], '\n')+1:at], []byte("="))
	return exitf(ExitData, "the value of %s is the mask %s, as in a report or after 'show obscure:': put the real value back", bytes.TrimSpace(line), mask)
}

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fileError(err)
	}
	defer f.Close()
	return bounded(f, path)
}

func bounded(in io.Reader, name string) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, maxDocument+1))
	if err != nil {
		return nil, exitf(ExitNoInput, "reading %s: %w", name, err)
	}
	if len(text) > maxDocument {
		return nil, exitf(ExitData, "%s is larger than %d bytes", name, maxDocument)
	}
	return text, nil
}

func fileError(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return exitf(ExitNoPermission, "%w", err)
	}
	return exitf(ExitNoInput, "%w", err)
}
