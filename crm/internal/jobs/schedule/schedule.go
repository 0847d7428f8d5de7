// Package schedule computes the times at which a cron expression fires in a given time zone.
//
// Across daylight saving changes, a schedule with fixed hours fires once for each scheduled time, as soon as
// the local clock reaches or passes it. For example, if the clock jumps from 02:00 to 03:00, a job scheduled
// for 02:30 runs at 03:00. If the hour field begins with *, the schedule follows elapsed hours, including a
// repeated one.
package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // for machines without a zone database

	"github.com/hashicorp/cronexpr"
)

// MinEvery is the shortest period of "@every".
const MinEvery = 10 * time.Second

// ErrNever is the error for a schedule such as the 31st of February.
var ErrNever = errors.New("the schedule specifies a date that never occurs")

// Schedule is immutable, but for a cache in the library: use it from one goroutine.
type Schedule struct {
	Zone *time.Location

	every    time.Duration
	expr     *cronexpr.Expression
	weekdays *cronexpr.Expression // nil unless a day has to match this too
	hourly   bool
	early    time.Duration // how long before the days of expr it fires, for Quartz's "L-3"
}

var shorthands = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// Zone finds a zone of the IANA database; "" is UTC.
func Zone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil || strings.EqualFold(name, "Local") || name == "localtime" { // those differ from node to node
		return nil, fmt.Errorf("there is no time zone %.60q; write for example \"Europe/Berlin\" or \"UTC\"", name)
	}
	return zone, nil
}

// Parse reads five fields as crontab(5) has them, a Quartz expression, a shorthand such as "@daily", or "@every 10m".
func Parse(text string, zone *time.Location) (*Schedule, error) {
	s := &Schedule{Zone: zone}
	text = strings.ToLower(strings.TrimSpace(text))
	fields := strings.Fields(cmp.Or(shorthands[text], text))
	read := s.read
	switch {
	case len(fields) > 0 && fields[0] == "@every":
		s.every, _ = time.ParseDuration(strings.Join(fields[1:], ""))
		if s.every < MinEvery || s.every%time.Second != 0 {
			return nil, errors.New(`@every requires a whole number of seconds, at least 10: for example, "@every 90s" or "@every 2h"`)
		}
		return s, nil
	case text == "@reboot":
		return nil, errors.New("@reboot is not supported in a cluster: use a resource for a program that should always run")
	case len(fields) == 6 || len(fields) == 7:
		read = s.readQuartz
	case len(fields) != 5:
		return nil, errors.New(`specify five cron fields (minute, hour, day, month, weekday) such as "30 2 * * *", or a shortcut such as "@daily" or "@every 10m"`)
	}
	if err := read(fields); err != nil {
		return nil, err
	}
	if s.onCalendar(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)).IsZero() {
		return nil, ErrNever
	}
	return s, nil
}

func (s *Schedule) read(f []string) (err error) {
	days, weekdays := f[2], f[4]
	s.hourly = f[1][0] == '*'
	for i := range f {
		if f[i], err = columns[i].spelled(f[i]); err != nil {
			return err
		}
	}
	// A day matches if its number or its weekday does. But if one of these fields begins with *, cron wants both.
	if (days[0] == '*' || weekdays[0] == '*') && weekdays != "*" {
		if s.weekdays, err = cronexpr.Parse("0 0 * * " + f[4]); err != nil {
			return err
		}
		f[4] = "*"
	}
	s.expr, err = cronexpr.Parse(strings.Join(f, " "))
	return err
}

// onCalendar is the next time on a calendar without time changes, or zero. The library's calendar ends with 2099.
func (s *Schedule) onCalendar(after time.Time) time.Time {
	for t := s.expr.Next(after.Add(s.early)); !t.IsZero(); {
		day := t.Truncate(24 * time.Hour)
		if s.weekdays == nil || s.weekdays.Next(day.Add(-time.Second)).Equal(day) {
			return t.Add(-s.early)
		}
		t = s.expr.Next(day.Add(24*time.Hour - time.Second))
	}
	return time.Time{}
}

// Next is the first firing after a moment, or zero.
//
// Invariant: a fixed time also lies after what the clock showed then, in the zone that after carries. So a
// node with other rules for the zone does not repeat a firing.
func (s *Schedule) Next(after time.Time) time.Time {
	switch period := int64(s.every / time.Second); {
	case period > 0:
		return time.Unix((after.Unix()/period+1)*period, 0).In(s.Zone)
	case s.hourly:
		return s.nextShown(after)
	}
	for wall := s.onCalendar(shown(after)); !wall.IsZero(); wall = s.onCalendar(wall) {
		if t := s.firstShowing(wall); t.After(after) {
			return t
		}
	}
	return time.Time{}
}

// nextShown is the next moment at which the clock shows a time of the schedule.
func (s *Schedule) nextShown(after time.Time) time.Time {
	for from := after.Truncate(time.Second).Add(time.Second).In(s.Zone); ; {
		wall := s.onCalendar(shown(from).Add(-time.Second))
		if wall.IsZero() {
			return wall
		}
		t, end := from.Add(wall.Sub(shown(from))), change(from)
		if end.IsZero() || t.Before(end) {
			return t
		}
		from = end
	}
}

// firstShowing is the first moment at which the clock shows a time, or a later one.
func (s *Schedule) firstShowing(wall time.Time) time.Time {
	for from := wall.Add(-24 * time.Hour).In(s.Zone); ; { // no zone is a day ahead
		t, end := from.Add(max(wall.Sub(shown(from)), 0)), change(from)
		if end.IsZero() || t.Before(end) {
			return t
		}
		from = end
	}
}

// change is when the zone's offset may change next, or zero.
func change(t time.Time) time.Time {
	_, end := t.ZoneBounds()
	if !end.IsZero() && !end.After(t) { // Go ends a leap year one day early where a rule gives the offset
		return t.Add(time.Hour)
	}
	return end
}

// shown is what the clock shows at a moment, as a time in UTC.
func shown(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// Latest is the last firing in (after, until], or zero. Its cost does not grow with the number of firings.
func (s *Schedule) Latest(after, until time.Time) time.Time {
	within := func(t time.Time) bool { return !t.IsZero() && !t.After(until) }
	last := s.Next(after)
	if !within(last) {
		return time.Time{}
	}
	for end := until; within(s.Next(last)); {
		middle := time.Unix((last.Unix()+end.Unix())/2, 0).In(s.Zone)
		if t := s.Next(middle); within(t) {
			last = t
		} else {
			end = middle
		}
	}
	return last
}
