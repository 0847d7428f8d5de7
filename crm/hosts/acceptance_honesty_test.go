package hosts_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// longOutage is the time without an answer after which no node with quorum may report OK.
const longOutage = 10 * time.Second

// verdict is the health that a node with quorum reported during a long outage.
type verdict struct {
	node   string
	health api.Health
	since  time.Time // the last question that was answered before
	at     time.Time
}

// neverOKWhileDown is a standing check, from the probe's first answer to the end of the test: whenever the probe gets
// no answer for ten seconds, no node with quorum reports OK. It asks the nodes nothing while the service answers.
//
// The result blocks until every node with quorum was asked in the present outage.
func (c *cluster) neverOKWhileDown(probe *hosts.Probe) (awaitJudged func()) {
	ctx, stop := context.WithCancel(context.Background())
	var verdicts []verdict
	var asking sync.WaitGroup
	judged := make(chan struct{})
	asking.Go(func() {
		tick := time.NewTicker(500 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if answers := probe.Answers(); len(answers) > 0 && time.Since(answers[len(answers)-1].Asked) >= longOutage {
				verdicts = append(verdicts, c.verdicts(ctx, answers[len(answers)-1].Asked)...)
				select {
				case judged <- struct{}{}:
				default:
				}
			}
		}
	})
	t := c.t
	t.Cleanup(func() {
		stop()
		asking.Wait()
		outages, wrong := judge(verdicts, probe.Answers())
		t.Logf("outages of %v: %d, verdicts in them: %d, violations: %d", longOutage, outages, len(verdicts), len(wrong))
		for _, v := range wrong[:min(len(wrong), 5)] {
			t.Errorf("%s had quorum and reported OK at %s, after %v without an answer", v.node, v.at.Format(time.StampMilli), v.at.Sub(v.since))
		}
	})
	return func() {
		t.Helper()
		select {
		case <-judged:
		case <-time.After(4 * longOutage):
			t.Fatalf("there was no outage of %v", longOutage)
		}
	}
}

// verdicts asks all hosts. One that is off or does not answer reports nothing.
func (c *cluster) verdicts(ctx context.Context, since time.Time) (out []verdict) {
	for _, name := range c.lab.Hosts() {
		if !c.lab.On(name) {
			continue
		}
		client := c.client(name)
		one, cancel := context.WithTimeout(ctx, limit(time.Second))
		s, err := client.Status(one)
		cancel()
		client.Close()
		if err == nil && s.Cluster.Quorum {
			out = append(out, verdict{name, s.Health, since, time.Now()})
		}
	}
	return out
}

// judge counts the outages, and finds each OK in them. An OK is right if the outage has ended by the time that a
// question under way may take.
func judge(verdicts []verdict, answers []hosts.Answer) (outages int, wrong []verdict) {
	seen := map[time.Time]bool{}
	for _, v := range verdicts {
		seen[v.since] = true
		ended := func(a hosts.Answer) bool {
			return a.Asked.After(v.since) && a.Asked.Before(v.at.Add(hosts.AnswerLimit))
		}
		if v.health == api.OK && !slices.ContainsFunc(answers, ended) {
			wrong = append(wrong, v)
		}
	}
	return len(seen), wrong
}

func TestAnOKDuringAnOutageIsAViolation(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	answers := []hosts.Answer{{Asked: at(0)}, {Asked: at(20)}}
	lie := verdict{"n2", api.OK, at(0), at(11)}
	outages, wrong := judge([]verdict{{"n1", api.Warning, at(0), at(11)}, lie, {"n3", api.OK, at(0), at(20)}}, answers)
	if outages != 1 || !slices.Equal(wrong, []verdict{lie}) {
		t.Errorf("%d outages, and these violations: %v", outages, wrong)
	}
}
