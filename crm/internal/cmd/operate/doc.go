// Package operate has the commands for daily work on a cluster: resource, node, maintenance, fence, lb.
package operate
