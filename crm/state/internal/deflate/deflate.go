// Package deflate compresses the JSON of log entries and snapshots.
//
// Compressed data is a marker byte, the original size as a varint, and a DEFLATE stream with a preset dictionary.
package deflate

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
)

// marker cannot begin a JSON text.
const marker = 1

// dictionary has the text that most entries share, without which a short entry would barely shrink.
//
// It is part of the log's format and must never change. Another dictionary needs another marker.
var dictionary = []byte(`{"command":{"at":1,"by":"","term":1,"log":10,"begin":{"seen":1,"ops":[{"id":"","key":"_start_0@","index":0,"term":0,` +
	`"node":"","incarnation":0,"at":0,"deadline":1,"action":{"id":"_monitor_0@","kind":"resource","task":"monitor","resource":"",` +
	`"history-id":"","node":"","interval_ms":10000,"after":null,"reasons":[{"rule":"probe","object":"","text":"nothing is known about "}],` +
	`"params":{"":""},"meta":{"interval":"","timeout":"20000"},"timeout_ms":20000,"expected_rc":7,"on_fail":"restart","protected":true,` +
	`"digest":""},"class":"ocf","provider":"heartbeat","class":"holdfast","type":"","remember":true}]}},"orders":[{"node":"","ops":[0,1,2]}]}` +
	`,"log":10,"result":{"op":"","record":{"operation":"","call-id":0,"rc":0,"status":0,"expected-rc":0,"exit-reason":"` +
	`{"command":{"at":1,"by":"","log":10,"results":[{"op":"","node":"","incarnation":1,"resource":"",` +
	`"record":{"operation":"","call-id":0,"rc":7,"status":0,"expected-rc":0,"last-change":1,"last-run":1,"exec-ms":1}},{"op":"`)

// writers are reused because each allocates about 1 MB.
var writers = sync.Pool{New: func() any {
	w, _ := flate.NewWriterDict(nil, flate.DefaultCompression, dictionary) // fails only for an invalid level
	return w
}}

// Compress returns the compressed form of plain.
func Compress(plain []byte) ([]byte, error) {
	out := bytes.NewBuffer(binary.AppendUvarint([]byte{marker}, uint64(len(plain))))
	w := writers.Get().(*flate.Writer)
	defer writers.Put(w)
	w.Reset(out)
	_, err := w.Write(plain)
	if err = errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// Size returns the original size of data, and whether it is compressed.
func Size(data []byte) (size int, compressed bool) {
	size, stream := split(data)
	return size, stream != nil
}

func split(data []byte) (size int, stream []byte) {
	if len(data) > 0 && data[0] == marker {
		if size, n := binary.Uvarint(data[1:]); n > 0 && size <= math.MaxInt32 {
			return int(size), data[1+n:]
		}
	}
	return len(data), nil
}

// Expand reverses [Compress].
func Expand(data []byte) ([]byte, error) {
	size, stream := split(data)
	plain, err := io.ReadAll(io.LimitReader(flate.NewReaderDict(bytes.NewReader(stream), dictionary), int64(size)+1))
	if err == nil && len(plain) != size {
		return nil, fmt.Errorf("the compressed data does not have its declared size of %d bytes", size)
	}
	return plain, err
}
