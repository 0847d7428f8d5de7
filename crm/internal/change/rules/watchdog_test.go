package rules

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestWatchdogRules(t *testing.T) {
	configured := func(flag, device string) *state.State {
		s := state.New()
		s.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "self", Kind: policy.Primitive, Class: "stonith", Type: "watchdog", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "software", Value: flag}}}}},
			{ID: "data", Kind: policy.Primitive, Class: "holdfast", Type: "filesystem", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "device", Value: device}}}}},
		}}
		return s
	}
	hardware, software := configured("false", "/dev/sdb"), configured("true", "/dev/sdb")
	detectsIn := func(ms int64) *state.State { // the device has its default timeout of 10 s
		s := configured("false", "/dev/sdb")
		s.Config.Cluster.FailureTimeoutMS = ms
		return s
	}
	for name, c := range map[string]struct {
		members  int
		from, to *state.State
		want     finding.Code
	}{
		"two members":      {2, state.New(), hardware, TwoWatchdogs.Code},
		"three members":    {3, state.New(), hardware, ""},
		"shared disk":      {3, hardware, software, WatchdogSharedDisk.Code},
		"accepted earlier": {3, software, software, ""},
		"half the timeout": {3, hardware, detectsIn(5000), ""},
		"slow detection":   {3, hardware, detectsIn(6000), WatchdogTooShort.Code},
		"slow already":     {3, detectsIn(6000), detectsIn(6000), ""},
		"DRBD":             {3, hardware, configured("true", "/dev/drbd0"), ""},
	} {
		p := &preview.Preview{From: c.from, To: c.to}
		p.Cluster.Members = make([]apitypes.Member, c.members)
		h := guard.Open([]guard.Rule{TwoWatchdogs, WatchdogSharedDisk, WatchdogTooShort}, &guard.Case{Intent: guard.Intent{Verb: guard.Apply}, Preview: p})
		h.Round(&inquiry.Answers{})
		var got finding.Code
		for _, ruling := range h.Verdict() {
			for _, f := range ruling.Findings {
				got += f.Code
			}
		}
		if got != c.want {
			t.Errorf("%s: finding %q, want %q", name, got, c.want)
		}
	}
}
