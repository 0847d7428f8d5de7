package apitypes

import (
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
)

// NodeReport is what only one node knows: its log, its machine and its view of the cluster.
type NodeReport struct {
	Node    string `json:"node"`
	Missing string `json:"missing,omitempty"` // why the node gave no report

	Version  string            `json:"version,omitempty"`
	At       time.Time         `json:"at,omitzero"`     // by its own clock
	Index    uint64            `json:"index,omitempty"` // of the last entry that it has applied
	Cluster  *Cluster          `json:"cluster,omitempty"`
	Problems []string          `json:"problems,omitempty"`
	System   map[string]string `json:"system,omitempty"` // texts about the machine, by name
	Log      nodelog.Excerpt   `json:"log,omitzero"`
}

// ReportQuery selects the time and the nodes of a report. The zero value selects all.
type ReportQuery struct {
	nodelog.Period
	Nodes []string
}

func (q ReportQuery) Encode() string {
	v := url.Values{"node": q.Nodes}
	for name, at := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !at.IsZero() {
			v.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	return v.Encode()
}
