package configure

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

func TestRedo(t *testing.T) {
	for _, c := range []struct {
		yes             bool
		refusals, tries int
		fails           bool
	}{{true, 0, 1, false}, {true, 3, 4, false}, {true, 100, redoLimit, true}, {false, 1, 1, true}} {
		synctest.Test(t, func(t *testing.T) {
			app, tries, stale := &console.App{Yes: c.yes}, 0, &api.Error{Kind: api.Stale}
			err := Redo(t.Context(), app, func() error {
				if tries++; tries > c.refusals {
					return nil
				}
				return overtaken(app, stale)
			})
			if tries != c.tries || errors.Is(err, stale) != c.fails || app.Redoes {
				t.Errorf("%+v: %d tries, %v", c, tries, err)
			}
		})
	}
}
