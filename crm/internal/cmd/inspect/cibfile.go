package inspect

import (
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// ReadCIB reads a CIB file; "-" is standard input.
func ReadCIB(app *console.App, file string) (*cib.Document, error) {
	input := app.In
	if file == "-" {
		file = "standard input"
	} else {
		f, err := os.Open(file)
		if err != nil {
			return nil, console.FileError(err)
		}
		defer f.Close()
		input = f
	}
	doc, err := cib.Read(input, file)
	if err != nil {
		return nil, exit.Errorf(exit.Data, "%w", err)
	}
	return doc, nil
}

// DecisionTime is the flag's, else the document's, else the present.
func DecisionTime(flag string, doc *cib.Document) (time.Time, error) {
	if flag != "" {
		at, err := time.Parse(time.RFC3339, flag)
		if err != nil {
			return at, exit.Errorf(exit.Usage, "--now %q is not an RFC 3339 time such as 2026-07-01T00:00:00Z", flag)
		}
		return at, nil
	}
	if !doc.ExecutionDate.IsZero() {
		return doc.ExecutionDate, nil
	}
	return time.Now().UTC().Truncate(time.Second), nil
}
