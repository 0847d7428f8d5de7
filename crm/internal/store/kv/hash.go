package kv

import (
	"encoding/binary"
	"hash/crc32"
)

// Hash returns a checksum of all keys as they were at a positive revision. All members compute the same value.
func (s *Store) Hash(revision int64) (sum uint32, err error) {
	if err := s.readable(revision); err != nil {
		return 0, err
	}
	table := crc32.MakeTable(crc32.Castagnoli)
	sum = crc32.Checksum([]byte("keys"), table) // clients treat zero as a missing hash
	var record []byte
	for k := range s.keysAt(Prefix(""), revision) {
		record = record[:0]
		for _, n := range [...]int64{k.CreateRevision, k.ModRevision, k.Version, k.Lease, int64(len(k.Key)), int64(len(k.Value))} {
			record = binary.AppendVarint(record, n)
		}
		record = append(record, k.Key...)
		sum = crc32.Update(crc32.Update(sum, table, record), table, k.Value)
	}
	return sum, nil
}
