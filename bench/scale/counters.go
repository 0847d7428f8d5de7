package main

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const (
	entries        = `holdfast_commits_total{result="ok"}`
	messages       = `holdfast_peer_sent_messages_total{channel="log"}`
	sentBytes      = `holdfast_peer_sent_bytes_total{channel="log"}`
	heartbeats     = `holdfast_peer_sent_messages_total{channel="heartbeat"}`
	heartbeatBytes = `holdfast_peer_sent_bytes_total{channel="heartbeat"}`
	suspicions     = `holdfast_member_events_total{event="suspect"}`
	losses         = `holdfast_member_events_total{event="lost"}`
	leaderChanges  = `holdfast_member_events_total{event="leader"}`
	cpuSeconds     = `process_cpu_seconds_total`
)

var allSeries = []string{entries, messages, sentBytes, heartbeats, heartbeatBytes, suspicions, losses, leaderChanges, cpuSeconds}

// sample holds the counters of one daemon.
type sample struct {
	at     time.Time
	values map[string]float64
}

// scrape returns a sample of each daemon.
func (b *bench) scrape(ctx context.Context) ([]sample, error) {
	samples := make([]sample, b.size)
	for node := range samples {
		text, err := b.Run(ctx, node, "metrics")
		if err != nil {
			return nil, err
		}
		samples[node] = sample{time.Now(), map[string]float64{}}
		for _, series := range allSeries {
			var value float64
			_, rest, _ := strings.Cut(text, "\n"+series+" ")
			if _, err := fmt.Sscan(rest, &value); err != nil {
				return nil, fmt.Errorf("n%d does not export %s", node+1, series)
			}
			samples[node].values[series] = value
		}
	}
	return samples, nil
}

// interval holds two samples of each daemon.
type interval struct{ from, to []sample }

func (v interval) increase(node int, series string) float64 {
	return v.to[node].values[series] - v.from[node].values[series]
}

func (v interval) seconds(node int) float64 { return v.to[node].at.Sub(v.from[node].at).Seconds() }

// total returns the increase of a series on all daemons together.
func (v interval) total(series string) (sum float64) {
	for node := range v.to {
		sum += v.increase(node, series)
	}
	return sum
}

// rate returns the total per second.
func (v interval) rate(series string) (sum float64) {
	for node := range v.to {
		sum += v.increase(node, series) / v.seconds(node)
	}
	return sum
}

// above returns the total without what idle daemons would have counted in the same time.
func (v interval) above(idle interval, series string) float64 {
	sum := v.total(series)
	for node := range v.to {
		sum -= idle.increase(node, series) * v.seconds(node) / idle.seconds(node)
	}
	return max(sum, 0)
}
