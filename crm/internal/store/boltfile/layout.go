package boltfile

import (
	"encoding/binary"
	"hash/fnv"
)

// A file starts with two meta pages. They point to a B+ tree that maps each bucket's name to the root
// of the bucket's own tree. A page of a tree has a header, an array of elements, and their keys and values.
const (
	magic   = 0xED0CDAED
	version = 2

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freelistPage = 0x10

	bucketElement = 0x01

	headerSize  = 16
	elementSize = 16 // leaf: flags, position, key size, value size; branch: position, key size, page ID
	bucketSize  = 16 // the root's page ID and a sequence number; if the ID is 0, the only page follows inline
)

var order = binary.LittleEndian

type header struct {
	ID          uint64
	Kind, Count uint16
	Overflow    uint32 // number of additional pages
}

type meta struct {
	Magic, Version, PageSize, Flags                        uint32
	Root, Sequence, Freelist, Pages, Transaction, Checksum uint64
}

func (m meta) sum() uint64 {
	h, b := fnv.New64a(), encode(m)
	h.Write(b[:len(b)-8])
	return h.Sum64()
}

func encode[T header | meta](value T) []byte {
	b, _ := binary.Append(nil, order, value) // both types have a fixed size
	return b
}
