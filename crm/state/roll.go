package state

// StartRoll begins a roll.
type StartRoll struct{}

// StepRoll is the controller's next step of a roll.
type StepRoll struct{}

// ReportRoll is a node's report on its part of a roll.
type ReportRoll struct{}

// SteerRoll is an operator's request to a roll.
type SteerRoll struct{}

func (t *transition) startRoll(*StartRoll) *Refusal   { return nil }
func (t *transition) stepRoll(*StepRoll) *Refusal     { return nil }
func (t *transition) reportRoll(*ReportRoll) *Refusal { return nil }
func (t *transition) steerRoll(*SteerRoll) *Refusal   { return nil }
