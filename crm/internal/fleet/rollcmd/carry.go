package rollcmd

import (
	"context"
	"crypto/rand"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/remoteexec"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
)

// placeFor makes up the path that a local file gets on the nodes. It is "" for "".
func placeFor(local string) (string, error) {
	if local == "" {
		return "", nil
	}
	if info, err := os.Stat(local); err != nil {
		return "", console.FileError(err)
	} else if !info.Mode().IsRegular() {
		return "", exit.Errorf(exit.NoInput, "%s is not a regular file: to send a directory, pack it into an archive", local)
	}
	return filepath.Join(roll.Folders+rand.Text(), filepath.Base(local)), nil
}

// carry brings a file to all nodes of a roll, or takes it away again.
func carry(ctx context.Context, app *console.App, local, path string, nodes []string) error {
	on := remoteexec.Order{On: nodeset.Fold(nodes)}
	app.Note("copying %s to %s", filepath.Base(path), on.On)
	outcomes, err := app.API().CopyFile(ctx, local, remoteexec.Put{Order: on, Path: path}, nil)
	for _, o := range outcomes {
		if o.Result != remoteexec.OK {
			takeAway(ctx, app, path, nodes)
			return exit.Errorf(exit.Code(outcomes.Code()), "the roll was not started, because the file could not be copied to %s: %s", o.Node, o.Why)
		}
	}
	return err
}

// takeAway removes the file of a roll that has not begun. What it misses, the nodes remove after a day.
func takeAway(ctx context.Context, app *console.App, path string, nodes []string) {
	order := remoteexec.Order{On: nodeset.Fold(nodes), TimeoutMS: 5000}
	_, _ = app.API().Exec(context.WithoutCancel(ctx), remoteexec.Run{Order: order, Command: []string{"rm", "-rf", filepath.Dir(path)}}, nil)
}
