package protocol

// DrillPhase is the progress of a drill. The empty value means that there is none.
type DrillPhase string

// The phases, in order.
const (
	DrillRunning   DrillPhase = "running"   // the databases are promoted without the ticket
	DrillDemoting  DrillPhase = "demoting"  // the operator has ended the drill
	DrillRewinding DrillPhase = "rewinding" // the servers discard the drill's writes, and follow the primary site again
)

// Drill is a test promotion at the standby site. The site's [Record] does not change, so the other site keeps the ticket.
type Drill struct {
	Phase DrillPhase      `json:"phase"`
	Forks map[string]Fork `json:"forks"` // by database
}

// Fork is the WAL position up to which a database in a drill has the primary site's data.
type Fork struct {
	System   string `json:"system"`
	Timeline uint64 `json:"timeline"`
	Offset   uint64 `json:"offset"`
}

// Detaches reports whether a database may have a primary because of the drill.
func (d Drill) Detaches(database string) bool {
	_, included := d.Forks[database]
	return included && d.Phase != DrillRewinding
}
