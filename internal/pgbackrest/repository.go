package pgbackrest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Parameter is the parameter of the agent postgres that names the stanza.
const Parameter = "pgbackrest-stanza"

// Repository is one stanza.
type Repository struct {
	Stanza string
	// Run runs a program as the owner of the database, and returns its output.
	Run func(ctx context.Context, program string, args ...string) (string, error)
}

// Backup is an entry of 'pgbackrest info'.
type Backup struct {
	Label     string
	Archive   struct{ Stop string } // the name of its last WAL segment
	LSN       struct{ Stop string }
	Timestamp struct{ Stop int64 }
	Database  struct{ ID int }
}

// contents describes the latest database of a stanza. Each major upgrade begins another one.
type contents struct {
	system  string
	archive string           // the directory of its WAL
	backups []Backup         // the oldest first
	began   map[uint64]int64 // by timeline: when its history file was archived
}

func (r Repository) command(ctx context.Context, args ...string) (string, error) {
	return r.Run(ctx, "pgbackrest", append([]string{"--stanza=" + r.Stanza, "--log-level-console=off", "--log-level-stderr=error"}, args...)...)
}

func (r Repository) query(ctx context.Context, answer any, args ...string) error {
	text, err := r.command(ctx, append(args, "--output=json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(text), answer)
}

func (r Repository) contents(ctx context.Context) (c contents, err error) {
	var stanzas []struct {
		Backup []Backup
		DB     []struct {
			ID      int
			Version string
			System  json.Number `json:"system-id"`
		}
	}
	if err := r.query(ctx, &stanzas, "info"); err != nil {
		return c, err
	} else if len(stanzas) != 1 || len(stanzas[0].DB) == 0 {
		return c, fmt.Errorf("the repository has no stanza %s", r.Stanza)
	}
	db := stanzas[0].DB[len(stanzas[0].DB)-1]
	backups := slices.DeleteFunc(stanzas[0].Backup, func(b Backup) bool { return b.Database.ID != db.ID })
	c = contents{db.System.String(), fmt.Sprintf("archive/%s/%s-%d", r.Stanza, db.Version, db.ID), backups, map[uint64]int64{}}
	var files map[string]struct{ Time int64 }
	err = r.query(ctx, &files, "repo-ls", c.archive, `--filter=\.history$`)
	for name, file := range files {
		if n, err := strconv.ParseUint(strings.TrimSuffix(name, ".history"), 16, 32); err == nil {
			c.began[n] = file.Time
		}
	}
	return c, err
}

// timelineAt returns the timeline that was in use at a time. A history file is archived when its timeline begins.
// If the file was late, the result is an earlier timeline, on which a recovery fails to reach that time.
func (c contents) timelineAt(at time.Time) (timeline uint64) {
	for n, began := range c.began {
		if began <= at.Unix() {
			timeline = max(timeline, n)
		}
	}
	for _, b := range c.backups {
		if b.Timestamp.Stop < at.Unix() {
			timeline = max(timeline, b.timeline())
		}
	}
	return timeline
}

// latest returns the timeline that a standby chooses: it looks for history files until one is missing.
func (c contents) latest(timeline uint64) uint64 {
	for c.began[timeline+1] != 0 {
		timeline++
	}
	return timeline
}

// newest returns the last backup that ended before a time, and from which a recovery can reach a timeline.
func (r Repository) newest(ctx context.Context, c contents, timeline uint64, before time.Time) (_ Backup, err error) {
	history := ""
	for _, b := range slices.Backward(c.backups) {
		if b.Timestamp.Stop >= before.Unix() {
			continue
		}
		if b.timeline() < timeline && history == "" {
			if history, err = r.command(ctx, "repo-get", fmt.Sprintf("%s/%08X.history", c.archive, timeline)); err != nil {
				return b, err
			}
		}
		if b.timeline() == timeline || b.precedes(history) {
			return b, nil
		}
	}
	return Backup{}, errors.New("the repository has no backup from before that time")
}

func (b Backup) timeline() (n uint64) {
	_, _ = fmt.Sscanf(b.Archive.Stop, "%8X", &n) // an offline backup has no WAL, and matches no timeline
	return n
}

// precedes reports whether a timeline's history includes the whole backup.
func (b Backup) precedes(history string) bool {
	for line := range strings.Lines(history) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == fmt.Sprint(b.timeline()) {
			return position(b.LSN.Stop) <= position(words[1])
		}
	}
	return false
}

func position(lsn string) uint64 {
	var high, low uint64
	_, _ = fmt.Sscanf(lsn, "%X/%X", &high, &low) // both sources are written by programs
	return high<<32 | low
}

// Copy fills an empty directory with a backup that can catch up with the primary of a database on a timeline.
func (r Repository) Copy(ctx context.Context, dir, system string, timeline uint64) error {
	c, err := r.contents(ctx)
	if err != nil {
		return err
	} else if c.system != system {
		return fmt.Errorf("the stanza %s holds another database", r.Stanza)
	}
	b, err := r.newest(ctx, c, timeline, time.Now())
	if err != nil {
		return err
	} else if followed := c.latest(b.timeline()); followed != timeline {
		return fmt.Errorf("the archive leads to timeline %d, but the primary is on timeline %d", followed, timeline)
	}
	if _, err := r.command(ctx, "restore", "--pg1-path="+dir, "--set="+b.Label, "--type=standby"); err != nil {
		return err
	}
	return r.dropRecoverySettings(ctx, dir)
}

// dropRecoverySettings removes the settings that a restore has added, because they name a temporary directory.
func (r Repository) dropRecoverySettings(ctx context.Context, dir string) error {
	_, err := r.Run(ctx, "sed", "-i", "-E", "/^(restore_command|recovery_target)/d", filepath.Join(dir, "postgresql.auto.conf"))
	return err
}
