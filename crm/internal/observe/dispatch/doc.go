// Package dispatch sends alerts, the history and traces from the leader to their recipients.
//
// Each recipient has its own goroutine and position in the event stream, so an unresponsive recipient delays
// no other. Positions are saved in the replicated log, and a new leader resumes from them; only events in
// transit when a leader fails are sent twice. A trace covers a whole episode, such as a failover. While an
// episode is unfinished, a trace recipient's position stays before its first event. A new leader can
// therefore still send the episode as one trace.
package dispatch
