package daemon

import (
	"context"
	"io"
	"testing"
	"time"
)

func TestAStallLastsFromTheFirstTimeoutToTheNextAnswer(t *testing.T) {
	var s stall
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	s.note(at(0), io.EOF, context.Canceled)
	s.note(at(0), io.EOF, nil)
	if s.suspected() {
		t.Error("a proposal that did not wait counts")
	}
	s.note(at(10), io.EOF, context.DeadlineExceeded)
	s.note(at(19), io.EOF, context.DeadlineExceeded)
	if s.lasts(at(19)) || !s.lasts(at(20)) {
		t.Error("it does not count from the first timeout")
	}
	if s.note(at(21), nil, nil); s.lasts(at(99)) {
		t.Error("an answer does not end it")
	}
}
