package etcd

import (
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// When clients write faster than the log commits, the node stops reading from the busy connections.
// Their writers then wait in the client, and the queue stays below the size at which it refuses requests.
const (
	maxPending     = 32 << 20    // bytes of all unanswered writes
	pendingCost    = 2 << 10     // added for each write
	maxPendingWait = time.Second // for one read, so that the connection's pings and keepalives still arrive
)

// pendingSize returns the bytes that a request counts until it is answered.
func pendingSize(request any) int64 {
	switch request.(type) {
	case *pb.PutRequest, *pb.TxnRequest, *pb.DeleteRangeRequest, *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest:
		return int64(sizeOf(request)) + pendingCost
	}
	return 0
}

func (a *account) addPending(bytes int64) {
	if bytes == 0 {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pending += bytes
	a.allPending.Add(a.holder, bytes)
}

func (a *account) mustPause() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.pending+int64(a.in) >= smallHeld && !mayGrow(a.allPending.Of(a.holder, maxPending))
}

// awaitWrites delays a busy connection while too many of its holder's writes are unanswered.
func (a *account) awaitWrites() {
	for waited := time.Duration(0); waited < maxPendingWait && a.mustPause(); waited += roomPause {
		time.Sleep(roomPause)
	}
}
