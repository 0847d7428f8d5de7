// Package static reads a policy.Config as it is written: without rules, nodes or the time. The decoder and the
// lints share it. What holds on one node at one moment, only the engine can say.
package static
