package mariadb

import (
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
)

// An event whose definer is an administrator writes in spite of read_only. So the event scheduler
// runs only between a promotion and the next demotion, and only if the configuration turns it on.

// startEvents turns the scheduler of a new primary on, if its configuration does.
func (c session) startEvents(ctx context.Context, s settings) error {
	if on, err := s.wantsEvents(ctx); err != nil || !on {
		return err
	}
	return c.exec(ctx, "SET GLOBAL event_scheduler=ON")
}

// stopEvents turns the scheduler off. Events that have begun go on.
func (c session) stopEvents(ctx context.Context) error {
	if now, err := c.value(ctx, "SELECT @@GLOBAL.event_scheduler"); err != nil || now != "ON" {
		return err
	}
	return c.exec(ctx, "SET GLOBAL event_scheduler=OFF")
}

// wantsEvents says whether the server's own configuration turns the scheduler on.
func (s *settings) wantsEvents(ctx context.Context) (bool, error) {
	o, err := s.owner()
	if err != nil {
		return false, err
	}
	options, err := s.printDefaults(ctx, o)
	return err == nil && schedulerOn(options), err
}

// schedulerOn says whether the last of these options about the scheduler turns it on.
func schedulerOn(options string) (on bool) {
	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(options, "_", "-"))) {
		name, value, _ := strings.Cut(word, "=")
		switch strings.TrimPrefix(strings.TrimPrefix(name, "--"), "loose-") {
		case "event-scheduler", "enable-event-scheduler":
			on = value == "" || value == "on" || value == "1" || value == "true"
		case "skip-event-scheduler", "disable-event-scheduler":
			on = false
		}
	}
	return on
}

// idleEvents says which events do not run on a primary that is meant to run them, or "". A replica
// marks each event that it receives SLAVESIDE_DISABLED, a disabled one too, so only an operator
// knows which of them should run.
func (c session) idleEvents(ctx context.Context, s settings) string {
	e, err := c.row(ctx, "SELECT db, name, definer, status, @@GLOBAL.event_scheduler AS scheduler, COUNT(*) OVER (PARTITION BY status) AS alike "+
		"FROM mysql.event WHERE status <> 'DISABLED' ORDER BY status = 'ENABLED', db, name LIMIT 1")
	if err != nil || e == nil {
		return ""
	}
	event := identifier(e["db"]) + "." + identifier(e["name"])
	if e["scheduler"] != "ON" {
		if on, _ := s.wantsEvents(ctx); !on { // a configuration that can not be read asks for nothing
			return ""
		}
		return fmt.Sprintf("event %s does not run, because the scheduler is off; run on this node: SET GLOBAL event_scheduler=ON", event)
	}
	if e["status"] == "ENABLED" {
		return ""
	}
	which := "SLAVESIDE_DISABLED"
	if e["alike"] != "1" {
		which = "one of " + e["alike"] + " events marked " + which
	}
	// Without DEFINER, the event would run as whoever alters it.
	return fmt.Sprintf("event %s does not run (%s); if that is intended, DISABLE it; otherwise run on this node: ALTER DEFINER=%s EVENT %s ENABLE", event, which, mysqlconn.Account(e["definer"]), event)
}

// identifier is a name in a statement.
func identifier(name string) string { return mysqlconn.Identifier(name) }
