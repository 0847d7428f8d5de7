package etcd

import (
	"bufio"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
)

// snapshotChunk is the size of etcd's messages, which every client accepts.
const snapshotChunk = 32 << 10

// Snapshot streams the keys, leases, users and roles in etcd's file format. As in etcd, it also works without quorum.
func (s *Server) Snapshot(_ *pb.SnapshotRequest, stream pb.Maintenance_SnapshotServer) error {
	ctx := stream.Context()
	store, err := s.freshest(ctx)
	if err == nil {
		_, err = s.enforce(ctx, store, true, isRoot) // in the version that is sent
	}
	if err != nil {
		return err
	}
	s.Audit.Note(s.author(ctx), "saved a snapshot of the store")
	size, write := transfer.Snapshot(store, time.Now())
	sender := &snapshotSender{stream: stream, header: s.header(store.Revision), remaining: size}
	buffer := bufio.NewWriterSize(sender, snapshotChunk)
	sum, err := write(buffer)
	if err == nil {
		err = buffer.Flush()
	}
	if err == nil {
		_, err = sender.Write(sum)
	}
	return err
}

type snapshotSender struct {
	stream    pb.Maintenance_SnapshotServer
	header    *pb.ResponseHeader
	remaining int64 // bytes, not counting the checksum
}

func (s *snapshotSender) Write(b []byte) (sent int, err error) {
	for chunk := range slices.Chunk(b, snapshotChunk) {
		s.remaining = max(0, s.remaining-int64(len(chunk)))
		if err := s.stream.Send(&pb.SnapshotResponse{Header: s.header, RemainingBytes: uint64(s.remaining), Blob: chunk, Version: Version}); err != nil {
			return sent, err
		}
		sent += len(chunk)
	}
	return sent, nil
}
