//go:build !linux

package wire

// probes is empty: only on Linux are the kernels of peers asked.
type probes struct{}

func (*probes) close() {}
