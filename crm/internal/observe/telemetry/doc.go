// Package telemetry holds a daemon's Prometheus counters and histograms.
//
// Latencies are recorded where they occur, without blocking. Failovers, fencings and operations are
// counted from the history during a scrape, so counting never delays the cluster. The gauges are
// derived from the status, in package apitypes.
package telemetry
