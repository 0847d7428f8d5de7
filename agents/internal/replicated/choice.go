package replicated

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// 'crm db promote' and 'crm db restore' store a [datagate.Choice], and restart all instances.
//
// Invariant: no other server starts until the chosen node is the primary. Therefore no other server is promoted
// instead, and none replays later commits on a restored backup.

// choice returns the order that has not been carried out yet, or the zero value.
func (i Instance) choice() datagate.Choice {
	c, _ := datagate.Decode[datagate.Choice](i.Cluster.Attribute("", i.Name+datagate.ChoiceSuffix))
	if c.Taken && i.Cluster.Attribute("", c.Record) != "" {
		return datagate.Choice{}
	}
	return c
}

// Chosen returns the node that must be promoted while there is no record, or "". first is the parameter of that name.
func (i Instance) Chosen(first string) string { return cmp.Or(i.choice().Node, first) }

// IsChosen reports whether an operator has chosen this node's data for the primary.
func (i Instance) IsChosen() bool { return i.choice().Node == i.Node }

// endChoice removes an order after the chosen node has written its record.
func endChoice(ctx context.Context, c Cluster, resource string) error {
	if choice, _ := datagate.Decode[datagate.Choice](c.Attribute("", resource+datagate.ChoiceSuffix)); !choice.Taken {
		return nil
	}
	return c.SetAttribute(ctx, "", resource+datagate.ChoiceSuffix, "")
}

// ObeyChoice carries out an operator's choice of the primary. A start calls it while the server is stopped, before
// [Instance.RebuildIfAsked], which explains links. user owns the data.
func (i Instance) ObeyChoice(ctx context.Context, j *Job, user string, links ...string) error {
	for {
		switch c := i.choice(); {
		case c.Node == "" || c.Node == i.Node && c.Taken:
			return nil
		case c.Node != i.Node:
			j.Now(true, "the server is waiting for the promotion of %s, which an operator has chosen", c.Node)
		case slices.ContainsFunc(i.Cluster.Nodes(), func(n Node) bool { return i.Promoted(n.Name) }):
			j.Now(true, "the server is waiting for the former primary to stop")
		default:
			if err := i.take(ctx, j, c, user, links); err != nil {
				return err
			}
		}
		if err := sleep.For(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// take prepares the chosen node for its promotion. After an interruption, the next start repeats all steps.
func (i Instance) take(ctx context.Context, j *Job, c datagate.Choice, user string, links []string) error {
	if c.Backup != "" {
		j.Now(true, "the backup in %s is being restored", c.Backup)
		if err := i.restore(ctx, c.Backup, user, links); err != nil {
			return fmt.Errorf("cannot restore %s: %w", c.Backup, err)
		}
	}
	if !i.HasData(i.Data) || exists(i.movingNote()) || exists(i.restoringNote()) {
		return fmt.Errorf("%s holds no complete database: choose another node with 'crm db promote', or use 'crm db restore'", i.Data)
	}
	if i.choice() != c { // the operator has chosen again
		return nil
	}
	if err := errors.Join(i.report(ctx, datagate.RebuildSuffix, nil), Mention(ctx, i.Cluster, "", c.Record, "")); err != nil {
		return err
	}
	c.Taken = true
	return mentionJSON(ctx, i.Cluster, "", i.Name+datagate.ChoiceSuffix, c)
}

// restoringNote exists while the data directory holds only a part of a backup.
func (i Instance) restoringNote() string { return filepath.Clean(i.Data) + ".holdfast-restoring" }

// restore sets the data aside, and copies a backup into the data directory.
func (i Instance) restore(ctx context.Context, backup, user string, links []string) error {
	owner, err := OwnerOf(user)
	if err := errors.Join(err, os.MkdirAll(i.Data, 0o700)); err != nil {
		return err
	}
	backup, err = filepath.EvalSymlinks(backup)
	data, dataErr := filepath.EvalSymlinks(i.Data)
	switch {
	case err != nil || dataErr != nil:
		return errors.Join(err, dataErr)
	case !i.HasData(backup):
		return errors.New("the directory holds no database")
	case strings.HasPrefix(backup+"/", data+"/") || strings.HasPrefix(data+"/", backup+"/"):
		return fmt.Errorf("the backup must be outside %s", i.Data)
	}
	size := sizeOf([]string{backup})
	if !sameMount(data, filepath.Dir(i.keptRoot())) { // the old data leaves this file system
		size -= sizeOf([]string{data})
	}
	if err := needRoom("the restored data", data, size); err != nil {
		return err
	}
	if err := i.keepAll(ctx, "the data from before a restore", links); err != nil {
		return err
	}
	if err := durable.WriteFile(i.restoringNote(), nil, 0o600); err != nil {
		return err
	}
	if err := Copy(ctx, backup, data); err != nil {
		return err
	}
	err = filepath.WalkDir(data, func(path string, _ os.DirEntry, err error) error {
		if err != nil || os.Getuid() != 0 {
			return err
		}
		return os.Lchown(path, int(owner.UID), int(owner.GID))
	})
	if err := errors.Join(err, os.Chmod(data, 0o700), syncTree(data)); err != nil {
		return err
	}
	return removeNote(i.restoringNote())
}
