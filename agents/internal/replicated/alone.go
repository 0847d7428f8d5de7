package replicated

// Alone notes that a primary's commits wait although no replica is connected. That is normal for a moment after each
// promotion.
type Alone struct{ Trouble }

// Note takes what is so at the moment.
func (a *Alone) Note(yes bool) {
	a.Is(map[bool]string{true: "commits are blocked: replication is strict, and no replica is connected"}[yes])
}
