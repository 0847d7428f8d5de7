package sim

import (
	"flag"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/standalone"
	"github.com/holdfast-ha/holdfast/policy"
)

var (
	addressSeeds = flag.Uint64("address-seeds", 24, "number of seeds for TestAddressesWithoutQuorum; a single one is traced")
	addressStart = flag.Uint64("address-start", 1, "the first of those seeds")
)

func TestAddressesWithoutQuorum(t *testing.T) {
	for seed := *addressStart; seed < *addressStart+*addressSeeds; seed++ {
		o := addressOptions(seed)
		if *addressSeeds == 1 {
			o.Trace = os.Stdout
		}
		if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
			t.Errorf("seed %d: %v %v", seed, r.Violation, err)
		}
	}
}

func TestAddressMutants(t *testing.T) {
	allStandalone := func(in *standalone.Input) {
		s, c := *in.State, *in.State.Config.Policy
		c.ResourceDefaults = params("all", "requires", "nothing")
		c.Constraints = append(slices.Clip(c.Constraints), policy.Constraint{Colocation: &policy.Colocation{ID: "tie", Resource: "quiet", With: freeAddress, Score: "1"}})
		s.Config.Policy, in.State = &c, &s
	}
	for _, c := range []struct {
		rule, promise string
		seed          uint64 // chooses the service network
		mutant        mutant
	}{
		{"a node without quorum takes a free address", "I60", 2, mutant{standaloneInput: func(in *standalone.Input) { in.View.Quorum = true }}},
		{"the network decides between holders", "I60", 4, mutant{hearsNoRival: true}},
		{"protected resources do not start without quorum", "I1", 2, mutant{standaloneInput: allStandalone}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			o := Options{Seed: c.seed, Nodes: 3, Duration: 30 * time.Second, addresses: true, Faults: []Fault{
				{For: 25 * time.Second, Kind: "cut", Node: 1, With: 2}, {For: 25 * time.Second, Kind: "cut", Node: 2, With: 3},
			}}
			if r, _ := Run(t.Context(), o); r.Violation != nil {
				t.Fatalf("with the rule: %v", r.Violation)
			}
			o.mutant = c.mutant
			if r, _ := Run(t.Context(), o); r.Violation == nil || r.Violation.Promise != c.promise {
				t.Errorf("without the rule: %v, want %s", r.Violation, c.promise)
			}
		})
	}
}

func TestRareRunsWithAddresses(t *testing.T) {
	for seed, story := range map[uint64]string{
		502314: "the leader cannot commit, and then the holder is cut off",
		600918: "a follower's disk hangs, and then the holder loses power",
		601479: "two nodes are ordered to fence each other",
		500946: "the leader restarts while a follower's streams are blocked",
		501883: "a partner's failure is cleaned up while a start is ordered",
		700924: "a device is quick once, and slow in the next race",
		901383: "an operator fences a node whose abandoned request is still on its way",
		902700: "the holder's stop of another resource fails, and so does its fencing",
		905505: "a late request powers off a node that has just booted",
		908460: "a late request powers off the other node during maintenance",
		911508: "the streams are blocked, and a hung disk makes one side begin the race late",
		920530: "all streams are cut, and three voters count the fourth as their partner",
		1054:   "two nodes power each other off, and the third has no majority",
		1683:   "a daemon restarts during a race, and its opponent then loses power",
	} {
		if r, _ := Run(t.Context(), addressOptions(seed)); r.Violation != nil {
			t.Errorf("%s: %v", story, r.Violation)
		}
	}
}

func addressOptions(seed uint64) Options {
	return Options{Seed: seed, Nodes: 2 + int(seed/4%3), Duration: 25 * time.Second, addresses: true}
}
