package boltfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// ErrFormat is returned for a file of another format.
var ErrFormat = errors.New("the file is not a bbolt database")

const maxDepth = 64

// Item is an entry of a bucket.
type Item struct {
	Key, Value []byte
	Offset     int64 // of the value in the file
}

// Read visits the items of all buckets, in ascending order of bucket names and keys. It returns the bucket names.
func Read(file io.ReaderAt, size int64, visit func(bucket string, item Item) error) (buckets []string, err error) {
	m, err := readMeta(file, size)
	if err != nil {
		return nil, err
	}
	r := &reader{file: file, meta: m, unread: m.Pages}
	err = r.tree(m.Root, 0, ascending(func(bucket Item) error {
		name := string(bucket.Key)
		buckets = append(buckets, name)
		each := ascending(func(item Item) error { return visit(name, item) })
		if len(bucket.Value) < bucketSize {
			return invalidAt(bucket.Offset)
		}
		if root := order.Uint64(bucket.Value); root != 0 {
			return r.tree(root, 0, each)
		}
		return r.elements(bucket.Value[bucketSize:], bucket.Offset+bucketSize, 0, each)
	}))
	return buckets, err
}

// readMeta returns the newer meta page. Both must be valid, since the older one alone would hide the last transaction.
func readMeta(file io.ReaderAt, size int64) (newest meta, err error) {
	for i := range int64(2) {
		var m meta
		offset := i * int64(newest.PageSize)
		err := binary.Read(io.NewSectionReader(file, offset+headerSize, size), order, &m)
		switch {
		case err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF):
			return m, err
		case i == 0 && m.Magic != magic:
			return m, ErrFormat
		case m.Version != version || m.Checksum != m.sum() || m.PageSize < 512:
			return m, invalidAt(offset)
		case m.Pages > uint64(size)/uint64(m.PageSize):
			return m, fmt.Errorf("the file has %d of %d bytes", size, m.Pages*uint64(m.PageSize))
		case m.Transaction >= newest.Transaction:
			newest = m
		}
	}
	return newest, nil
}

func invalidAt(offset int64) error { return fmt.Errorf("invalid data at offset %d", offset) }

// ascending adds a check of the keys' order to visit.
func ascending(visit func(Item) error) func(Item) error {
	var last []byte
	return func(item Item) error {
		if bytes.Compare(last, item.Key) >= 0 {
			return invalidAt(item.Offset)
		}
		last = item.Key
		return visit(item)
	}
}

type reader struct {
	file   io.ReaderAt
	meta   meta
	unread uint64 // pages; a valid file refers to each only once, so this bounds time and memory
}

func (r *reader) tree(id uint64, depth int, visit func(Item) error) error {
	if id >= r.meta.Pages || depth > maxDepth {
		return fmt.Errorf("invalid reference to page %d", id)
	}
	var h header
	offset := int64(id) * int64(r.meta.PageSize)
	if err := binary.Read(io.NewSectionReader(r.file, offset, headerSize), order, &h); err != nil {
		return err
	}
	pages := uint64(h.Overflow) + 1
	if h.ID != id || pages > min(r.unread, r.meta.Pages-id) {
		return invalidAt(offset)
	}
	r.unread -= pages
	page := make([]byte, pages*uint64(r.meta.PageSize))
	if _, err := r.file.ReadAt(page, offset); err != nil {
		return err
	}
	return r.elements(page, offset, depth, visit)
}

// elements visits the items in and below a page. Keys and values must follow the elements without gaps.
func (r *reader) elements(page []byte, offset int64, depth int, visit func(Item) error) error {
	var h header
	_, err := binary.Decode(page, order, &h)
	end := headerSize + int64(h.Count)*elementSize
	if err != nil || end > int64(len(page)) || h.Kind != leafPage && h.Kind != branchPage || h.Count == 0 && (depth > 0 || h.Kind == branchPage) {
		return invalidAt(offset)
	}
	for i := int64(0); i < int64(h.Count) && err == nil; i++ {
		at := headerSize + i*elementSize
		field := func(n int64) int64 { return int64(order.Uint32(page[at+4*n:])) }
		position, keySize, valueSize := field(1), field(2), field(3)
		if h.Kind == branchPage {
			position, keySize, valueSize = field(0), field(1), 0
		}
		key, value := end, end+keySize
		switch end = value + valueSize; {
		case at+position != key || end > int64(len(page)):
			err = invalidAt(offset + at)
		case h.Kind == branchPage:
			err = r.tree(order.Uint64(page[at+8:]), depth+1, visit)
		default:
			err = visit(Item{page[key:value], page[value:end], offset + value})
		}
	}
	return err
}
