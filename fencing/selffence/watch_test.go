package selffence

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
)

var start = time.Date(2026, 10, 3, 14, 0, 0, 0, time.UTC)

func at(seconds float64) time.Time { return start.Add(time.Duration(seconds * float64(time.Second))) }

func text(effects []Effect) string {
	var out []string
	for _, e := range effects {
		out = append(out, e.String())
	}
	return strings.Join(out, "; ")
}

func found(disk int, began float64, m sbd.Message, said sbd.State) Looked {
	return Looked{Disk: disk, Began: at(began), Sight: sbd.Sight{Message: m, Said: said}}
}

// TestEveryEventAndItsMeal has a node with three disks and a watchdog of 15 s.
func TestEveryEventAndItsMeal(t *testing.T) {
	var none sbd.Message
	message := func(k sbd.Kind) sbd.Message { return sbd.Message{Kind: k, From: "n1"} }
	type step struct {
		at    float64
		event Event
		want  string
	}
	first := []step{
		{1, found(0, 1, none, sbd.Watched), "report: too few disks can be read, and this node cannot confirm that it has quorum: the watchdog will reset this machine within 15s"},
		{1, found(1, 1, none, sbd.Watched), "report: the watchdog is being fed again; feed"},
	}
	for name, steps := range map[string][]step{
		"two of three disks":                {{2, found(2, 2, none, sbd.Watched), "feed"}, {2.1, Tick{}, ""}},
		"a slow read":                       {{4, found(1, 1.2, none, sbd.Watched), "feed"}, {4.1, found(1, 1.2, none, sbd.Watched), "report: too few"}},
		"an old look":                       {{9, found(1, 2, none, sbd.Watched), "report: too few"}, {9.5, Tick{}, "ask the cluster"}},
		"the cluster, when disks are lost":  {{3.5, Tick{}, "ask the cluster"}, {4, Vouched{at(3.5)}, "feed"}, {20, Vouched{at(16)}, "report: too few"}},
		"a reset":                           {{2, found(2, 2, message(sbd.Reset), sbd.Watched), "reset, as requested by n1"}, {3, Vouched{at(3)}, ""}, {3, found(0, 3, none, sbd.Watched), ""}},
		"off":                               {{2, found(2, 2, message(sbd.Off), sbd.Watched), "off, as requested by n1"}},
		"a dump":                            {{2, found(2, 2, message(sbd.Crashdump), sbd.Watched), "crashdump, as requested by n1"}},
		"a test, told once":                 {{2, found(2, 2, message(sbd.Test), sbd.Watched), "report: a test message from n1 has arrived; feed"}, {3, found(2, 3, message(sbd.Test), sbd.Watched), "feed"}},
		"leaving idle":                      {{2, Leave{Idle: true}, "release"}, {3, found(0, 3, message(sbd.Reset), sbd.Watched), ""}},
		"leaving, and a message in between": {{2, Leave{}, "feed"}, {3, found(0, 3, none, sbd.Unwatched), "feed"}, {3, found(1, 3, message(sbd.Reset), sbd.Unwatched), "reset, as requested by n1"}},
		"leaving": {
			{2, Leave{}, "feed"},
			{3, found(0, 3, none, sbd.Watched), "feed"},
			{3, found(1, 3, none, sbd.Unwatched), "feed"},
			{4, found(0, 4, none, sbd.Unwatched), "release"},
		},
		"leaving lost disks": {
			{2, Leave{}, "feed"},
			{2.5, Vouched{at(1.5)}, "feed"},
			{3, Tick{}, "ask the cluster"},
			{3.1, Vouched{at(3)}, "release"},
		},
		"exit": {{2, found(0, 2, message(sbd.Exit), sbd.Watched), "report: n1 asked this node to stop watching its SBD slot: it can no longer be fenced through SBD; feed"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := New(Config{Disks: 3, Fresh: sbd.Fresh(15 * time.Second), Watchdog: 15 * time.Second})
			for _, s := range slices.Concat(first, steps) {
				got := text(w.Step(at(s.at), s.event))
				if got != s.want && (s.want == "" || !strings.HasPrefix(got, s.want)) {
					t.Errorf("%v at %v: %q, want %q", s.event, s.at, got, s.want)
				}
			}
		})
	}
}

// TestMain draws the same cases in every run. To look further:
//
//	go test ./fencing/selffence -rapid.seed=2 -rapid.checks=20000
func TestMain(m *testing.M) {
	for name, value := range map[string][2]string{"rapid.seed": {"0", "1"}, "rapid.checks": {"100", "2000"}} {
		if flag.Lookup(name).Value.String() != value[0] {
			continue // the command line says something else
		}
		if err := flag.Set(name, value[1]); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// TestNobodyIsFedAfterAMessage: once a majority of the disks has the message, and
// the cluster's log the fencing before it, a node is fed for no longer than
// evidence is fresh, in whatever order and however late its looks end.
func TestNobodyIsFedAfterAMessage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		seconds := func(from, to float64, what string) float64 { return rapid.Float64Range(from, to).Draw(t, what) }
		n := rapid.IntRange(1, 3).Draw(t, "disks")
		written := make([]float64, n) // the message, by disk
		for i := range written {
			written[i] = seconds(10, 20, fmt.Sprint("written ", i))
		}
		if n == 3 && rapid.Bool().Draw(t, "one is lost to the writer") {
			written[rapid.IntRange(0, 2).Draw(t, "lost")] = 1000
		}
		reachable := rapid.IntRange(1, n).Draw(t, "disks that this node can read")
		sent := slices.Sorted(slices.Values(written))[n/2] // a majority has it
		logged := seconds(5, 10, "logged")
		w := New(Config{Disks: n, Fresh: 3 * time.Second, Watchdog: 15 * time.Second})
		ended := false
		for now := 0.0; now < 30; now += seconds(0, 2, "pause") {
			began := max(0, now-seconds(0, 5, "took"))
			var event Event = Tick{}
			switch rapid.IntRange(0, 3).Draw(t, "event") {
			case 0:
				if began < logged {
					event = Vouched{at(began)}
				}
			case 1, 2:
				disk := (n - 1 + rapid.IntRange(0, reachable-1).Draw(t, "disk")) % n
				var m sbd.Message
				if seconds(began, now, "read") >= written[disk] {
					m = sbd.Message{Kind: sbd.Reset, From: "n1"}
				}
				event = found(disk, began, m, sbd.Watched)
			}
			for _, e := range w.Step(at(now), event) {
				if _, fed := e.(Feed); fed && (ended || now > sent+3) {
					t.Fatalf("fed at %v; the message was sent at %v, ended: %v", now, sent, ended)
				}
				_, end := e.(End)
				ended = ended || end
			}
		}
	})
}
