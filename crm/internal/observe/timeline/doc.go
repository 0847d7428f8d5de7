// Package timeline serves queries on the cluster's event history: past events, a live event stream, the
// changes in each configuration version, and the downtime caused by a failover.
package timeline
