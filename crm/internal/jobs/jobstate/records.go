package jobstate

import "slices"

// record ends a run.
func (e *Edit) record(j *Job, r *Run, result Result, why string) {
	j.Waiting, j.Active = without(j.Waiting, r), without(j.Active, r)
	if r.Began() == 0 {
		e.withdrawSuccess(j.Name)
	}
	e.note(j, r, result, why)
	e.trim(j)
}

// note adds a record. Firings in a row that never began, for the same reason, share one.
func (e *Edit) note(j *Job, r *Run, result Result, why string) {
	r.Result, r.Why, r.Ended, r.Index = result, why, e.now, e.index
	if r.Began() == 0 {
		r.Parts = nil
	}
	if !e.own[&j.Records] {
		e.own[&j.Records], j.Records = true, slices.Clone(j.Records)
	}
	if n := len(j.Records); n > 0 && j.Records[n-1].continues(r) {
		both := *j.Records[n-1]
		both.Through, both.Last, both.Count, both.Ended, both.Index = r.ID, r.Last, both.Count+r.Count, r.Ended, r.Index
		j.Records[n-1] = &both
		return
	}
	j.Records, j.Bytes = append(j.Records, r), j.Bytes+r.bytes()
}

func (r *Run) continues(next *Run) bool {
	return r.Cause == Scheduled && next.Cause == Scheduled && len(r.Parts)+len(next.Parts) == 0 &&
		max(r.ID, r.Through)+1 == next.ID && r.Result == next.Result && r.Why == next.Why
}

// bytes is about what a record takes.
func (r *Run) bytes() int {
	n := 150 + len(r.Key) + len(r.Why) + len(r.Late)
	for _, a := range r.Arguments {
		n += len(a) + 3
	}
	for _, p := range r.Parts {
		n += 20 + len(p.Why)
		for _, a := range p.Attempts {
			n += 150 + len(a.Why) + len(a.Tail)
		}
	}
	return n
}

// trim drops old records: of the job that has grown, and then of whichever has the most. Those of this
// entry stay, since alerts are made from them.
func (e *Edit) trim(j *Job) {
	old := func(j *Job) bool { return len(j.Records) > 0 && j.Records[0].Index < e.index }
	drop := func(j *Job) int {
		freed := j.Records[0].bytes()
		j.Records, j.Bytes = j.Records[1:], j.Bytes-freed
		return freed
	}
	for len(j.Records) > keepRecords && old(j) && j.Records[0].Cause != Submitted {
		drop(j)
	}
	count, bytes := 0, 0
	for _, j := range e.book.Jobs {
		count, bytes = count+len(j.Records), bytes+j.Bytes
	}
	for ; count > maxRecords || bytes > maxBytes; count-- {
		var most *Job
		for _, j := range e.book.Jobs {
			if old(j) && (most == nil || j.Bytes > most.Bytes || j.Bytes == most.Bytes && j.Name < most.Name) {
				most = j
			}
		}
		if most == nil {
			return
		}
		bytes -= drop(e.job(most.Name))
	}
}
