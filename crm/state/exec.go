package state

// RecordExec notes who is about to run a command or to copy a file.
type RecordExec struct{}

func (t *transition) recordExec(*RecordExec) *Refusal { return nil }
