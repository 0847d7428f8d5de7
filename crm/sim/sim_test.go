package sim

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// past are clusters in whose traces something was once wrong; they stay in every
// run. What a seed does changes with the code, so each finding has a test of its
// own, too, where the fault was.
var past = []Options{
	{Seed: 77000020, Nodes: 3, Disks: true, Duration: time.Minute}, // without a power device, a takeover failed for ever although its target had rebooted
	{Seed: 4025593, Nodes: 4, Duration: time.Minute},               // an agent said of what had never run that it is degraded, and could not stop it
	{Seed: 4012699, Nodes: 5, Duration: time.Minute},               // one half had fenced a node of the other, and said that it was on again before it took over
	{Seed: 4006770, Nodes: 3, Duration: time.Minute},               // a daemon ended before it heard that a start was refused, so nobody could tell that nothing ran
	{Seed: 5000584, Nodes: 5, Duration: time.Minute},               // the log heard that a node was switched on, and only then that it was off: it waited for that for ever
	{Seed: 1006240, Nodes: 3, Duration: time.Minute},               // a database broke where nobody could fence it any more, and its file system kept it there
	{Seed: 1013750},                       // a half that could not take over followed a leader, and later voted in the name of one who was back
	{Seed: 401446},                        // a fencing from before a maintenance cost the majority, and nobody took over
	{Seed: 988},                           // a node booted and was heard just before its device answered, and was switched off for the boot before
	{Seed: 210067, Nodes: 3, Disks: true}, // a node that was cut off and came back started its services before it was let in
	{Seed: 2300500144, Nodes: 2, Witness: true, Duration: 178 * time.Second}, // the operator cleaned up before the last start had failed
	{Seed: 2300310331, Nodes: 2, Duration: 178 * time.Second},                // a frozen daemon wrote on after a failed write
	{Seed: 2100011990, Nodes: 2, Duration: 178 * time.Second},                // a stop failed, and so did the fencing: it began anew each second, and never counted its attempts
	{Seed: 1500003083, Nodes: 4, Duration: 178 * time.Second},                // one of two that were off was confirmed off, the other one came back, and the log never heard of it
	{Seed: 800022240, Nodes: 5, Duration: 178 * time.Second},                 // three of five were fenced by a device that did not answer, and stayed off
	{Seed: 800007074, Nodes: 3, Duration: 178 * time.Second},                 // the last one that voted was cut off, and had one of the others fenced: it may
	{Seed: 600007454, Nodes: 3, Duration: 178 * time.Second},                 // the word for a takeover was taken for a copy, for later ones had come first
	{Seed: 700002298, Nodes: 2, Duration: 178 * time.Second},                 // a daemon ended after it had given a fencing up, and before it missed the target
	{Seed: 700003387, Nodes: 4, Witness: true, Duration: 178 * time.Second},  // the same as the next one, with half of four left
	{Seed: 500007181, Nodes: 3, Duration: 178 * time.Second},                 // an operator had one of the last two fenced, and the device did not answer
	{Seed: 200300045, Nodes: 3, Disks: true},                                 // a node that had booted again was still waited for, and a cut came before the end of that
	{Seed: 200102291, Nodes: 3, Disks: true},                                 // the first to lead again of the last two voters had the other one fenced
	{Seed: 100009804, Nodes: 2, Witness: true},                               // the only voter lost its power before its disk knew that it was the only one
	{Seed: 200001932, Nodes: 5, Disks: true},                                 // to let a node in waited for a stop, that for a look, and that for letting it in
	{Seed: 130000164, Disks: true},                                           // a daemon that ended kept the next one from letting its node in
	{Seed: 100015264, Nodes: 2, Witness: true},                               // a node waited, for the witness knew a configuration without it that was over
	{Seed: 90001483},           // of a half that went on, one was left behind and never gave up
	{Seed: 70001780},           // a late removal hit the machine that had taken the name
	{Seed: 70001843},           // a node that had left, and was hit by a takeover that was given up, stayed off
	{Seed: 60000556, Nodes: 2}, // the dead one of two was taken out between the takeover and its return
	{Seed: 60001156},           // a node that was away waited for one that had left for good
	{Seed: 60001829},           // all that voted when a node went had left for good
	{Seed: 20003495, Nodes: 3, Duration: 178 * time.Second}, // a node that was cut off won the race against two that heard each other
	{Seed: 20000919, Nodes: 4, Duration: 178 * time.Second}, // a node that came back as its vote was taken never got it again
	{Seed: 6100237, Nodes: 3},                               // a device lied, and then refused to be asked
	{Seed: 6100578},                                         // a takeover that was given up hit one that had left in good order
	{Seed: 6001734},                                         // a late "off" hit a node that had just been switched on
	{Seed: 3, Nodes: 3},                                     // a fenced machine stayed off, for its executor had died
	{Seed: 78000556, Nodes: 2, Duration: 10 * time.Second},  // a node left while its abandoned "off" was on its way
	{Seed: 79003565, Nodes: 2, Duration: 10 * time.Second},  // each answer to "on" confirmed the fencing again
	{Seed: 7, Nodes: 4},
	{Seed: 46, Nodes: 3, Duration: 30 * time.Second}, // after an outage of the whole network a healthy node was fenced
	{Seed: 5001, Nodes: 5},                           // nobody looked after what an earlier daemon had started
	{Seed: 5096, Nodes: 4},                           // a fencing forgot that a person had asked for it
	{Seed: 100142, Nodes: 3},                         // a fencing hit a fresh boot, and nobody switched that on
	{Seed: 200035, Nodes: 3},                         // the last two of three fenced each other's majority away
	{Seed: 910842, Nodes: 3},                         // a member without a vote took one that had stepped down for the leader
	{Seed: 911360, Nodes: 3},                         // a new leader did not miss a node that had lost its vote
	{Seed: 910010, Nodes: 2},                         // the note of a fencing was gone before its target was on
	{Seed: 2002565, Nodes: 2},                        // a node that had left in good order and was fenced stayed off
}

// TestPromises runs what has failed before, and always the same seeds: for
// fresh ones there is "crm sim --seeds 10000 --start N".
func TestPromises(t *testing.T) {
	runs := slices.Clone(past)
	for i := range runs {
		runs[i].Faults = newWorld(runs[i]).opts.storm() // as it was when it was found
	}
	last := uint64(16)
	if testing.Short() {
		last = 8
	}
	for seed := uint64(1); seed <= last; seed++ {
		runs = append(runs, Options{Seed: seed})
		if seed%2 == 0 {
			runs = append(runs, Options{Seed: seed, Nodes: 2}, Options{Seed: seed, Nodes: 2 + int(seed)%4, Witness: true})
		}
	}
	var sum Stats
	for _, o := range runs {
		r, err := Run(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Violation != nil {
			t.Errorf("seed %d, %d nodes: %v\n%v", r.Seed, r.Nodes, r.Violation, r.Faults)
		}
		sum.Add(r.Stats)
	}
	if sum.Fencings == 0 || sum.Takeovers == 0 || sum.Moves == 0 || sum.Acked == 0 {
		t.Errorf("nothing was put to the test: %+v", sum)
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	var traces [2]bytes.Buffer
	for i := range traces {
		if _, err := Run(t.Context(), Options{Seed: 7, Trace: &traces[i]}); err != nil {
			t.Fatal(err)
		}
	}
	if traces[0].Len() == 0 || !bytes.Equal(traces[0].Bytes(), traces[1].Bytes()) {
		t.Errorf("two runs of one seed differ, or are empty (%d and %d bytes)", traces[0].Len(), traces[1].Len())
	}
}

// The leader's streams are cut. One follower pauses meanwhile, and so is late to say that it misses them too.
func TestALeaderWithoutStreamsFencesNoFollower(t *testing.T) {
	r, err := Run(t.Context(), Options{Seed: 4766, Nodes: 3, Duration: 15 * time.Second, FailureTimeout: core.ShortestFailureTimeout})
	if err != nil || r.Violation != nil {
		t.Errorf("%v, %v\n%v", err, r.Violation, r.Faults)
	}
}

func TestPromisesAtTheShortestTimeout(t *testing.T) {
	var sum Stats
	noticed := false
	for seed := range uint64(12) {
		o := Options{Seed: seed, Nodes: 2 + int(seed)%4, Duration: 15 * time.Second, FailureTimeout: core.ShortestFailureTimeout}
		r, err := Run(t.Context(), o)
		if err != nil || r.Violation != nil {
			t.Errorf("seed %d: %v, %v\n%v", seed, err, r.Violation, r.Faults)
		}
		sum.Add(r.Stats)
		if o.mutant.silentKernels = true; !noticed {
			r, _ = Run(t.Context(), o)
			noticed = r.Violation != nil && r.Violation.Promise == "I7"
		}
	}
	if sum.Fencings == 0 || !noticed {
		t.Errorf("%d fencings; a kernel that pauses with its daemon is noticed: %v", sum.Fencings, noticed)
	}
}
