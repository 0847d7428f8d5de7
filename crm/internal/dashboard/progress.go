package dashboard

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// progress is what has become of a change so far.
type progress struct {
	badge
	Link  string // that tells it again
	Over  bool
	Lines []outcome
}

// progressLimit is how long a page waits for the end of a change. Most are over by then.
const progressLimit = 700 * time.Millisecond

func (d *Dashboard) progressPage(r *http.Request, _ *frame) (*page, error) {
	index, err := strconv.ParseUint(r.FormValue("index"), 10, 64)
	if err != nil {
		return nil, badRequest("%q is no index of a change", r.FormValue("index"))
	}
	return &page{Title: "Progress", Template: "progress-page", Data: d.progress(r, &api.Change{Index: index, Object: r.FormValue("object")}, r.FormValue("held") != "")}, nil
}

// progress follows a change for a moment. held says that maintenance keeps it from having its full effect.
func (d *Dashboard) progress(r *http.Request, c *api.Change, held bool) *progress {
	p := &progress{badge: badge{busy, "Under way"}, Link: link("progress", "index", strconv.FormatUint(c.Index, 10), "object", c.Object)}
	done := badge{good, "Done"}
	if held {
		done, p.Link = badge{warning, "Held back"}, p.Link+"&held=1"
	}
	final, err := d.client.Wait(r.Context(), c, progressLimit, func(e *api.Event) {
		switch x := e.Ended; {
		case e.Fence != nil && e.Fence.Over:
			p.Lines = append(p.Lines, outcome{badge: verdictBadge(e.Fence.OK), Text: e.Fence.Text})
		case x != nil && (x.Task != policy.TaskMonitor || !x.OK):
			text := x.Task + " " + x.Resource + " on " + x.Node
			if !x.OK {
				text += ": " + strings.TrimSuffix(x.Result+": "+x.Reason, ": ")
			}
			p.Lines = append(p.Lines, outcome{badge: verdictBadge(x.OK), Text: text})
		}
	})
	if err != nil {
		p.Lines = append(p.Lines, outcome{badge: badge{warning, "Unknown"}, Text: err.Error()})
		return p
	}
	for _, text := range final.Waiting {
		p.Lines = append(p.Lines, outcome{badge: badge{busy, "Under way"}, Text: text})
	}
	p.Lines = append(p.Lines, outcomesOf(&api.Plan{Blocked: final.Blocked}, nil)...)
	p.Lines = p.Lines[max(0, len(p.Lines)-maxLines):]
	if b, over := map[api.Result]badge{api.Done: done, api.SomeFailed: {bad, "Failed"}, api.HeldBack: {bad, "Blocked"}}[final.Result]; over {
		p.badge, p.Over = b, true
	}
	return p
}

func verdictBadge(ok bool) badge {
	if ok {
		return badge{good, "Done"}
	}
	return badge{bad, "Failed"}
}
