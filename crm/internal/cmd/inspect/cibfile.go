package inspect

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

func ReadCIB(app *console.App, file string) (*cib.Document, error) {
	input := app.In
	if file == "-" {
		file = "standard input"
	} else {
		f, err := os.Open(file)
		if errors.Is(err, fs.ErrPermission) {
			return nil, exit.Errorf(exit.NoPermission, "%w", err)
		} else if err != nil {
			return nil, exit.Errorf(exit.NoInput, "%w", err)
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.Size() >= console.LargeFile {
			app.LargeHeap(info.Size())
		}
		input = f
	}
	doc, err := cib.Read(input, file)
	if err != nil {
		return nil, exit.Errorf(exit.Data, "%w", err)
	}
	if console.Places(doc.Config) >= console.LargeCluster {
		app.LargeHeap(0)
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
