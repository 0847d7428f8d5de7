package apitypes

import "time"

// Lock is a lock that somebody holds.
type Lock struct {
	Name  string     `json:"name"`
	Queue []LockUser `json:"queue"`           // first its holder, then those that wait
	Waits string     `json:"waits,omitempty"` // for what, if its holder is lost or is being ended
}

// LockUser holds a lock, or waits for it.
type LockUser struct {
	Who     string    `json:"who"`
	Node    string    `json:"node,omitempty"`
	Token   int64     `json:"token"`   // larger than that of every earlier holder
	Session string    `json:"session"` // its lease, in hexadecimal
	Since   time.Time `json:"since"`   // when the session began
	Guard   string    `json:"guard"`   // "process", or "none" for a client of etcd's API
	Ending  bool      `json:"ending,omitempty"`
}

// LockRequest asks for a guarded lock.
type LockRequest struct {
	Lock    string `json:"lock"`
	Command string `json:"command"` // its name, for people
	TTL     int64  `json:"ttl"`     // seconds without a keepalive after which the command is ended
}

// LockClaim is the place of one process in the queue of a guarded lock.
type LockClaim struct {
	Session string `json:"session"`
	Token   int64  `json:"token,omitempty"`
	Held    bool   `json:"held"`
	Holder  string `json:"holder,omitempty"` // who has the lock
	Lost    string `json:"lost,omitempty"`   // why the session has ended, unless by its release
}
