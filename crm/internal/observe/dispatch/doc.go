// Package dispatch sends alerts, the history and traces from the leader to their recipients.
//
// Each recipient has a goroutine and a position in the log of its own, so one that hangs delays
// nobody else. The positions go into the log, and the next leader goes on from them: only what was in
// transit when a leader died is sent twice. The position of a recipient of traces stays before an
// episode until that is over, so the next leader sends the whole episode as one trace.
package dispatch
