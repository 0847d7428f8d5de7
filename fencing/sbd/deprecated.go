package sbd

import "time"

// Seat is the former name of [OwnSlot].
//
// Deprecated: Use [OwnSlot].
type Seat = OwnSlot

// NewSeat is the former name of [NewOwnSlot].
//
// Deprecated: Use [NewOwnSlot].
func NewSeat(path, node string, boot uint64, limit time.Duration) *OwnSlot {
	return NewOwnSlot(path, node, boot, limit)
}

// Obeyed is the former name of [Header.ResetTime].
//
// Deprecated: Use [Header.ResetTime].
func (h Header) Obeyed(watchdog time.Duration) time.Duration { return h.ResetTime(watchdog) }
