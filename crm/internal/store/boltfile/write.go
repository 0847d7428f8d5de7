package boltfile

import (
	"bytes"
	"io"
	"iter"
	"maps"
	"slices"
)

const (
	pageSize = 4096
	leafSize = 8 * pageSize // large leaves need less padding and fewer branches
	fanOut   = 100
)

var padding [pageSize]byte

// Bucket yields keys and values in ascending order of the keys, and may reuse their memory. It must
// yield the same data each time. A nil Bucket is empty.
type Bucket = iter.Seq2[[]byte, []byte]

// Plan returns the size of a file with these buckets, and a function that writes the file. The first
// pages refer to the last, so Plan computes the layout in a separate pass over the data.
func Plan(buckets map[string]Bucket) (size int64, write func(io.Writer) error) {
	layout := (&writer{to: io.Discard}).file(meta{}, buckets)
	return int64(layout.Pages) * pageSize, func(to io.Writer) error {
		w := &writer{to: to}
		w.file(layout, buckets)
		return w.err
	}
}

// writer writes pages in sequence, and keeps the first error.
type writer struct {
	to   io.Writer
	next uint64 // page ID
	err  error
}

// child is a page with its first key.
type child struct {
	key []byte
	id  uint64
}

// file writes all pages, and returns the meta page that describes them.
func (w *writer) file(m meta, buckets map[string]Bucket) meta {
	for m.Transaction = range 2 {
		m.Checksum = m.sum()
		w.page(metaPage, nil, encode(m))
	}
	freelist := w.page(freelistPage, nil, nil)
	root := w.tree(bucketElement, func(yield func(name, value []byte) bool) {
		for _, name := range slices.Sorted(maps.Keys(buckets)) {
			value := make([]byte, bucketSize)
			if order.PutUint64(value, w.tree(0, buckets[name])); !yield([]byte(name), value) {
				return
			}
		}
	})
	return meta{Magic: magic, Version: version, PageSize: pageSize, Root: root, Freelist: freelist, Pages: w.next}
}

// tree writes the leaves and then each level of branches, and returns the root's page ID.
func (w *writer) tree(flags uint32, items Bucket) uint64 {
	level := w.leaves(flags, items)
	for len(level) > 1 {
		// Children are divided evenly, because bbolt requires at least two in each branch.
		parents := make([]child, (len(level)+fanOut-1)/fanOut)
		for i := range parents {
			parents[i] = w.branch(level[i*len(level)/len(parents) : (i+1)*len(level)/len(parents)])
		}
		level = parents
	}
	if len(level) == 0 {
		return w.page(leafPage, nil, nil)
	}
	return level[0].id
}

func (w *writer) leaves(flags uint32, items Bucket) (written []child) {
	if items == nil {
		return nil
	}
	var sizes [][2]int // of each key and value in data
	var elements, data []byte
	flush := func() {
		position := len(sizes) * elementSize // relative to the element
		for _, size := range sizes {
			for _, field := range []int{int(flags), position, size[0], size[1]} {
				elements = order.AppendUint32(elements, uint32(field))
			}
			position += size[0] + size[1] - elementSize
		}
		written = append(written, child{bytes.Clone(data[:sizes[0][0]]), w.page(leafPage, elements, data)})
		sizes, elements, data = sizes[:0], elements[:0], data[:0]
	}
	for key, value := range items {
		if w.err != nil {
			return nil
		}
		if len(sizes) > 0 && headerSize+(len(sizes)+1)*elementSize+len(data)+len(key)+len(value) > leafSize {
			flush()
		}
		sizes, data = append(sizes, [2]int{len(key), len(value)}), append(append(data, key...), value...)
	}
	if len(sizes) > 0 {
		flush()
	}
	return written
}

func (w *writer) branch(children []child) child {
	var elements, keys []byte
	for i, c := range children {
		elements = order.AppendUint32(elements, uint32((len(children)-i)*elementSize+len(keys)))
		elements = order.AppendUint32(elements, uint32(len(c.key)))
		elements = order.AppendUint64(elements, c.id)
		keys = append(keys, c.key...)
	}
	return child{children[0].key, w.page(branchPage, elements, keys)}
}

func (w *writer) page(kind uint16, elements, data []byte) (id uint64) {
	size := headerSize + len(elements) + len(data)
	pages := (size + pageSize - 1) / pageSize
	h := header{ID: w.next, Kind: kind, Count: uint16(len(elements) / elementSize), Overflow: uint32(pages - 1)}
	for _, part := range [][]byte{encode(h), elements, data, padding[:pages*pageSize-size]} {
		if w.err == nil {
			_, w.err = w.to.Write(part)
		}
	}
	w.next += uint64(pages)
	return h.ID
}
