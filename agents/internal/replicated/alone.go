package replicated

// Alone is the trouble of a primary whose commits wait for a replica that is not there. Each promotion
// brings it for a moment, until the replicas have connected. The zero value is none.
type Alone struct{ Trouble }

// Note takes what is so at the moment.
func (a *Alone) Note(yes bool) {
	a.Is(map[bool]string{true: "commits wait: replication is strict, and no replica follows"}[yes])
}
