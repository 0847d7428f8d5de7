//go:build !amd64

package vm

// measureTSC returns 0, because only amd64 has a time stamp counter. Labs use virtual machines only there.
func measureTSC() int64 { return 0 }
