package jobstate

import (
	"fmt"
	"slices"
)

// Report is a node's word that an attempt has no process any more.
type Report struct {
	Node        string `json:"node"`
	Incarnation uint64 `json:"incarnation"` // of the daemon that says so
	Token       uint64 `json:"token"`
	End         `json:"end"`
}

// start begins the next attempt of a part.
//
// Invariant: only a part that waits gets one, and only within the job's limit.
func (e *Edit) start(j *Job, r *Run, s Step) {
	p, begun := &r.Parts[s.Part], slices.Contains(j.Active, r)
	if !p.Waits() || p.Latest().Number+1 != s.Attempt || !begun && len(j.Active) >= j.AtOnce() {
		return
	}
	if !begun {
		j.Waiting, j.Active = without(j.Waiting, r), append(j.Active, r)
		if !e.Legacy {
			j.Started = r.ID
			e.withdrawSuccess(j.Name)
		}
	}
	e.book.Token = max(e.book.Token+1, uint64(e.now)) // so it also grows in a cluster that was built again
	p.Attempts = append(p.Attempts[max(len(p.Attempts)-keepAttempts+1, 0):], Attempt{Number: s.Attempt, Token: e.book.Token, Node: s.Node, Boot: s.Boot, Began: e.now})
	p.Due, r.Late = 0, ""
}

// Report takes the end of an attempt. It says whether that was still running.
func (e *Edit) Report(r Report) bool {
	for _, d := range e.book.On(r.Node) {
		if d.Token == r.Token {
			e.end(d, r.End)
			return true
		}
	}
	return false
}

// EndBoot takes the attempts of a node as lost, once it is certain that they are over.
func (e *Edit) EndBoot(node, why string) {
	for _, d := range e.book.On(node) {
		e.end(d, End{Result: Lost, Why: why, TookMS: max(e.now-d.Began, 0)})
	}
}

// end ends an attempt, and with it the part unless another attempt follows.
func (e *Edit) end(d Duty, end End) {
	j := e.job(d.Job.Name)
	r := e.open(j, d.Run.ID)
	p := &r.Parts[d.Part]
	p.Attempts[len(p.Attempts)-1].End = end
	p.Due = d.Began + end.TookMS
	again := j.OnLost != "fail"
	switch end.Result {
	case Lost:
		if p.Losses++; p.Losses >= MaxLosses {
			again, end.Why = false, fmt.Sprintf("%s; it has lost %d nodes, and is not tried again", end.Why, MaxLosses)
		}
	case Failed:
		p.Failures++
		p.Due += j.RetryDelay.Milliseconds()
		again = p.Failures <= j.Retries
	case Unstartable:
		p.Unfit, again = append(slices.Clip(p.Unfit), d.Node), p.Node == ""
	}
	switch {
	case end.Result == OK:
		p.Result, p.Why = OK, end.Why
	case r.Stop != "":
		p.Result, p.Why = Stopped, r.Stop
	case !again:
		p.Result, p.Why = Failed, end.Why
	}
	e.conclude(j, r)
}
