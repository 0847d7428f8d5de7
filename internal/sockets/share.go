package sockets

import "golang.org/x/sys/unix"

// Share bounds the connections of one kind to a part of the process's descriptors, so that the cluster keeps the rest.
func Share(part uint64, most int) int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return most
	}
	return int(min(limit.Cur/part, uint64(most)))
}
