package slots

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
)

// view is what one disk showed about the target.
type view struct {
	header sbd.Header
	slot   sbd.Slot
	err    error // the disk or the slot cannot be read; the rest is empty
}

// margin is for clocks that run apart, and for a watchdog that counts in ticks.
const margin = time.Second

// quietTime is how long the target's slot must have been unchanged in the end: three
// of its beats.
const quietTime = 3 * time.Second

// delivery is one message on its way to a node. Time is an argument.
type delivery struct {
	target  string
	message sbd.Message
	disks   []diskProgress
	began   time.Time
	moved   time.Time // when the target's slot last changed
	sent    time.Time // since when the message surely ends the target; zero: not yet
	ended   time.Time // when the target was last seen to write that it has read it
	count   time.Duration
}

// diskProgress is what is known of one disk.
type diskProgress struct {
	seen    bool
	beat    sbd.Beat // the latest
	written bool     // the message is there
	relied  bool     // the slot said "watched" after the message was there
	changed bool     // since the first look
	wait    time.Duration
	err     error
}

func newDelivery(target string, m sbd.Message, disks int) *delivery {
	return &delivery{target: target, message: m, disks: make([]diskProgress, disks)}
}

// step looks at all disks. It returns those that the message is to be written to;
// or, once the target is surely off, how that is known.
func (s *delivery) step(now time.Time, views []view) (write []int, proof string, err error) {
	if s.began.IsZero() {
		s.began = now
	}
	for i, v := range views {
		s.look(now, &s.disks[i], v)
	}
	if boot, ok := s.newer(); ok {
		return nil, fmt.Sprintf("its boot %d writes into its slot", boot), nil
	}
	relied, watched := 0, 0
	for i, d := range s.disks {
		if d.relied {
			relied++
		}
		if d.seen && d.beat.Boot == s.message.Boot && d.beat.State != sbd.Unwatched {
			watched++
			if !d.written && d.err == nil {
				write = append(write, i)
			}
		}
	}
	majority := len(s.disks)/2 + 1
	switch {
	case relied < majority:
		s.sent = time.Time{}
	case s.sent.IsZero():
		s.sent = now
	}
	quiet := now.Sub(s.moved) >= quietTime
	switch {
	case !s.ended.IsZero() && quiet && now.Sub(s.ended) >= s.count+margin:
		return nil, fmt.Sprintf("it read the message, and its watchdog of %v has run out since", s.count), nil
	case !s.ended.IsZero():
		return nil, "", nil
	case watched < majority && now.Sub(s.began) >= quietTime:
		return nil, "", s.unwatched(watched)
	case !s.sent.IsZero() && quiet && now.Sub(s.sent) >= s.wait():
		return nil, fmt.Sprintf("it had the message for %v, within which it obeys or its watchdog resets it", s.wait()), nil
	}
	return write, "", nil
}

func (s *delivery) look(now time.Time, d *diskProgress, v view) {
	d.err = v.err
	if v.err != nil {
		return // keep the last state: a failed read does not remove a written message
	}
	beat := v.slot.Beat
	fresh := !d.seen || beat != d.beat
	if d.seen && fresh {
		d.changed = true
		s.moved = now
	}
	written := s.does(v.slot.Message)
	d.relied = d.written && written && beat.Boot == s.message.Boot && beat.State != sbd.Unwatched
	d.written = written
	d.seen, d.beat, d.wait = true, beat, v.header.ResetTime(beat.Watchdog)
	if beat.Boot == s.message.Boot && beat.State == sbd.Ending {
		if fresh { // a new daemon that did not see the first "ending" has armed the watchdog again
			s.ended = now
		}
		s.count = max(s.count, beat.Watchdog)
	}
}

// does reports whether a message has the same effect as ours. Another node may be fencing
// the same target, and two senders that kept overwriting each other would never finish.
func (s *delivery) does(m sbd.Message) bool {
	if m.Boot != 0 && m.Boot != s.message.Boot {
		return false
	}
	return m.Kind == s.message.Kind || s.message.Kind == sbd.Reset && (m.Kind == sbd.Off || m.Kind == sbd.Crashdump)
}

// newer recognizes a later boot than the one to fence. That boot must be seen writing: an old beat may predate a
// reinstallation of the node, which counts boots from 1 again.
func (s *delivery) newer() (uint64, bool) {
	for _, d := range s.disks {
		if d.changed && d.beat.Boot > s.message.Boot {
			return d.beat.Boot, true
		}
	}
	return 0, false
}

// wait is how long the message takes to be surely obeyed.
func (s *delivery) wait() time.Duration {
	var longest time.Duration
	for _, d := range s.disks {
		longest = max(longest, d.wait)
	}
	return longest
}

// unwatched says why the message would prove nothing.
func (s *delivery) unwatched(watched int) error {
	var why []string
	for _, d := range s.disks {
		switch {
		case d.err != nil:
			why = append(why, d.err.Error())
		case d.beat.Boot == 0:
			why = append(why, "no node of this cluster ever watched its slot")
		case d.beat.Boot != s.message.Boot:
			why = append(why, fmt.Sprintf("boot %d watched its slot, and boot %d is to be fenced", d.beat.Boot, s.message.Boot))
		case d.beat.State == sbd.Unwatched:
			why = append(why, "it stopped watching its slot")
		}
	}
	return fmt.Errorf("%s obeys messages on %d of %d disks, and that is no majority: %s", s.target, watched, len(s.disks), strings.Join(why, "; "))
}
