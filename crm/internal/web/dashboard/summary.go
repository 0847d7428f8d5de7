package dashboard

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// summary is a cluster in a few words: the head of the overview, and the card on the page of
// several clusters.
type summary struct {
	Cluster  string   `json:"cluster"`
	ID       string   `json:"id"`
	Node     string   `json:"node"` // that answers
	Quorum   bool     `json:"quorum"`
	Tone     tone     `json:"tone"`
	Word     string   `json:"word"`
	Headline string   `json:"headline"`
	Counts   string   `json:"counts"`
	Notices  []string `json:"notices,omitempty"` // the first ones that the headline does not tell
	Unlisted int      `json:"-"`                 // notices beyond maxNotices

	LastFailover time.Time `json:"-"` // within incidentsLast
}

func summarize(st *api.Status, nodes []nodeCard, rows []resourceRow, notices []notice) summary {
	s := summary{Cluster: st.Cluster.Name, ID: st.Cluster.ID, Node: st.Node, Quorum: st.Cluster.Quorum}
	var down, changing, unwatched, stopped []string
	primitives, running := 0, 0
	var top resourceRow
	for _, r := range rows {
		if r.Depth == 0 {
			top = r
		}
		if r.primitive == "" {
			continue
		}
		primitives++
		switch {
		case r.down:
			down = append(down, r.top)
		case r.Tone == busy:
			changing = append(changing, r.top)
		case r.badge == unmanaged:
			unwatched = append(unwatched, r.top)
		case r.badge == disabled && top.badge == disabled:
			stopped = append(stopped, r.top)
		case r.badge == disabled:
			stopped = append(stopped, r.ID)
		case r.Tone != idle && r.badge != checkFails:
			running++
		}
	}
	online := 0
	for i, n := range st.Nodes {
		if n.Online && !nodes[i].Unknown {
			online++
		}
	}
	s.Counts = fmt.Sprintf("%d of %s online · %d of %s running", online, plain.Count(len(st.Nodes), "node"), running, plain.Count(primitives, "resource"))
	if len(unwatched) > 0 {
		s.Counts += fmt.Sprintf(" · %d not monitored", len(unwatched))
	}
	for _, n := range notices {
		if inHeadline := s.Quorum && n.Tone == bad && slices.Contains(down, n.Resource); !inHeadline && len(s.Notices) < 3 {
			s.Notices = append(s.Notices, n.Text)
		}
	}
	s.judge(slices.Compact(down), slices.Compact(changing), slices.Compact(unwatched), slices.Compact(stopped), notices)
	return s
}

func (s *summary) judge(down, changing, unwatched, stopped []string, notices []notice) {
	well, none := "Everything is healthy", "No service is down"
	if len(stopped) > 0 {
		well = "Stopped on purpose: " + plain.Few(stopped, 3)
		none = well
	}
	doubtful := slices.IndexFunc(notices, func(n notice) bool { return n.Head != "" })
	s.Tone, s.Word = bad, "Critical"
	switch {
	case !s.Quorum:
		s.Headline = "No quorum on " + s.Node + ": nothing is started or recovered"
	case len(down) == 1:
		s.Headline = down[0] + " is down"
	case len(down) > 1:
		s.Headline = plain.Few(down, 3) + " are down"
	case len(notices) > 0 && notices[0].Tone == bad:
		s.Headline = notices[0].Text
	case len(changing) > 0:
		s.Tone, s.Word, s.Headline = busy, "Working", "Working on "+plain.Few(changing, 3)
	case doubtful >= 0:
		s.Tone, s.Word, s.Headline = warning, "Warning", notices[doubtful].Head
	case len(unwatched) > 0: // whether they run is not known
		s.Tone, s.Word, s.Headline = warning, "Warning", "Not monitored: "+plain.Few(unwatched, 3)
	case len(notices) > 0:
		s.Tone, s.Word, s.Headline = warning, "Warning", none+" · "+plain.Count(len(notices), "warning")
	default:
		s.Tone, s.Word, s.Headline = good, "OK", well
	}
}
