package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdfast-ha/holdfast/bench/internal/results"
)

// manager is a cluster manager with a replicated database.
type manager interface {
	// start makes a cluster of the hosts. The first one has the data.
	start(context.Context, *bed) error
	// where is how clients find the primary.
	where() []string
	// ready says why the next event may not come yet.
	ready(context.Context, *bed) error
	// move is the planned switch, to any replica.
	move(ctx context.Context, b *bed, primary string) error
}

// setup is a manager with its settings.
type setup struct {
	name, title, settings string
	manager
	db database
}

// event is what befalls a primary.
type event string

const (
	planned event = "planned switch"
	killed  event = "process killed"
	crash   event = "power cut"
)

// measurement is one event under one setup.
type measurement struct {
	Setup     string        `json:"setup"`
	Event     event         `json:"event"`
	Outage    time.Duration `json:"outage"`
	Confirmed int           `json:"confirmed"` // rows
	Lost      int           `json:"lost"`      // of them
}

// turn makes a cluster of new hosts, moves its primary, and takes the power from the next one.
func (s setup) turn(ctx context.Context, tell func(measurement)) (err error) {
	b, err := newBed(ctx, s.db)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.lab.Close()) }()
	if err := s.start(ctx, b); err != nil {
		return err
	}
	events := []event{planned, crash}
	if s.db == (redis{}) {
		events = []event{planned, killed, crash}
	}
	for i, e := range events {
		if err := await(ctx, "a primary with two replicas", 5*time.Minute, func(ctx context.Context) error { return s.whole(ctx, b) }); err != nil {
			return err
		}
		m, err := s.measure(ctx, b, e, i*1_000_000)
		if err != nil {
			return fmt.Errorf("%s: %w", e, err)
		}
		tell(m)
	}
	return nil
}

// whole says why the cluster is not whole: it takes a primary with two replicas, one of which has
// every confirmed row.
func (s setup) whole(ctx context.Context, b *bed) error {
	conn, err := b.connect(ctx, s.where())
	if err != nil {
		return err
	}
	defer conn.Close()
	if !conn.replicated(ctx) {
		return errors.New("a replica is missing")
	}
	return s.ready(ctx, b)
}

// measure lets an event happen while a client writes rows, from an id on.
func (s setup) measure(ctx context.Context, b *bed, e event, first int) (measurement, error) {
	m := measurement{Setup: s.name, Event: e}
	w := b.write(ctx, s.where(), first)
	defer w.end()
	var primary string
	if err := await(ctx, "rows are written", time.Minute, func(context.Context) (err error) {
		primary, err = w.serving()
		return err
	}); err != nil {
		return m, err
	}
	since := time.Now()
	done := make(chan error, 1)
	switch e {
	case crash:
		done <- b.lab.Kill(primary)
	case killed:
		_, err := b.run(ctx, primary, "pkill -9 -x redis-server")
		done <- err
	case planned:
		go func() { done <- s.move(ctx, b, primary) }()
	}
	if err := await(ctx, "rows are written elsewhere", 3*time.Minute, func(context.Context) error {
		now, err := w.serving()
		if err == nil && now == primary {
			err = errors.New("the primary is still " + primary)
		}
		return err
	}); err != nil {
		return m, err
	}
	if err := <-done; err != nil {
		return m, err
	}
	m.Outage = w.outage(since)
	var err error
	m.Confirmed, m.Lost, err = w.stop(ctx)
	return m, err
}

// report sums up the measurements, as a table or each for itself.
func report(out io.Writer, chosen []setup, all []measurement, format string) error {
	if format == "json" {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(all)
	}
	if len(all) == 0 {
		return nil
	}
	rows := [][]string{{"Manager", "Settings", "Event", "Outage in seconds", "Samples", "Confirmed writes lost"}}
	for _, e := range []event{crash, killed, planned} {
		for _, s := range chosen {
			var outages []float64
			confirmed, lost := 0, 0
			for _, m := range all {
				if m.Setup == s.name && m.Event == e {
					outages, confirmed, lost = append(outages, m.Outage.Seconds()), confirmed+m.Confirmed, lost+m.Lost
				}
			}
			if len(outages) > 0 {
				rows = append(rows, []string{
					s.title, s.settings, string(e), results.Spread(outages, 2), fmt.Sprint(len(outages)), fmt.Sprintf("%d of %d", lost, confirmed),
				})
			}
		}
	}
	return results.Table(out, rows)
}
