package zkwire

import (
	"bytes"
	"reflect"
	"testing"
)

type buffers [][]byte

func (b *buffers) Code(c *Coder) { Vector(c, (*[][]byte)(b), Buffer) }

func TestAStreamedFrameEqualsAWholeOne(t *testing.T) {
	var sent, got buffers
	for i := range 60 {
		sent = append(sent, bytes.Repeat([]byte{byte(i)}, i%20*4001))
	}
	var frame []byte
	StreamFrame(&sent, func(b []byte) {
		if frame = append(frame, b...); len(b) > 3*streamBuffer {
			t.Errorf("a part has %d bytes", len(b))
		}
	})
	if !bytes.Equal(frame, AppendFrame(nil, &sent)) {
		t.Fatal("the frames differ")
	}
	body, size := frame[4:], int64(len(frame)-4)
	if err := DecodeStream(bytes.NewReader(body), size, &got); err != nil || !reflect.DeepEqual(got, sent) {
		t.Errorf("the decoded message differs (%v)", err)
	}
	if DecodeStream(bytes.NewReader(body[:size-1]), size, new(buffers)) == nil || DecodeStream(bytes.NewReader(body), size-1, new(buffers)) == nil {
		t.Error("a truncated message was accepted")
	}
}
