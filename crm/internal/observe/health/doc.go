// Package health builds the status of a cluster, with a finding for all that is not as it should be.
package health
