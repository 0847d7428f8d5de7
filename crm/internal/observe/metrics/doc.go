// Package metrics defines the types for node monitoring data: metrics, samples and time series.
//
// Package collect takes the samples, package ringfile stores them, and package service runs both and queries
// other members. Metrics are never written to the replicated log. This package performs no I/O.
package metrics
