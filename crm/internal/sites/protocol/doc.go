// Package protocol decides which of two sites holds their ticket. It performs no I/O.
//
// Each site keeps a [Record] in its own log, and derives its next record from both ([Next]). Nothing else is
// remembered, so any node can resume after an interruption.
//
//	primary → releasing → released → standby    the site that gives up the ticket
//	standby                  → primary          the other site
//
// The caller must follow one rule. It reads its own record, then the other site's, and writes the result only if its
// own revision is unchanged. If the step [Acquires] the ticket, it must read the other record with a write that changes
// that record's revision. Of two concurrent acquisitions, one therefore sees the other, or fails.
package protocol
