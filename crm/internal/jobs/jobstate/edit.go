package jobstate

import (
	"maps"
	"slices"
)

// Edit is one entry of the log at work on a book.
type Edit struct {
	book  *Book
	index uint64
	now   int64
	own   map[any]bool // the jobs and runs that it has copied

	// Legacy selects the rules of log format 9, which infer renames and never withdraw a success.
	Legacy bool
}

// Edit begins to change a copy of a book. now is the entry's time.
func (b *Book) Edit(index uint64, now int64) *Edit {
	return &Edit{book: b, index: index, now: now, own: map[any]bool{}}
}

// jobs are those of the book, to be changed.
func (e *Edit) jobs() map[string]*Job {
	if !e.own[e.book] {
		e.own[e.book] = true
		if e.book.Jobs = maps.Clone(e.book.Jobs); e.book.Jobs == nil {
			e.book.Jobs = map[string]*Job{}
		}
	}
	return e.book.Jobs
}

// job is a job to be changed, or nil. Its long lists are still shared: they are replaced, never written to.
func (e *Edit) job(name string) *Job {
	j := e.book.Jobs[name]
	if j == nil || e.own[j] {
		return j
	}
	own := *j
	own.Active = slices.Clone(j.Active)
	e.own[&own], e.jobs()[name] = true, &own
	return &own
}

// open is a run to be changed, or nil if it has ended.
func (e *Edit) open(j *Job, id uint64) *Run {
	is := func(r *Run) bool { return r.ID == id }
	list, i := j.Active, slices.IndexFunc(j.Active, is)
	if i < 0 {
		if i = slices.IndexFunc(j.Waiting, is); i < 0 {
			return nil
		}
		j.Waiting = slices.Clone(j.Waiting)
		list = j.Waiting
	}
	if !e.own[list[i]] {
		own := *list[i]
		own.Parts = slices.Clone(own.Parts)
		for k := range own.Parts {
			own.Parts[k].Attempts = slices.Clone(own.Parts[k].Attempts)
		}
		e.own[&own], list[i] = true, &own
	}
	return list[i]
}

// without is a list that lacks a run. It does not write to the list.
func without(list []*Run, r *Run) []*Run {
	i := slices.IndexFunc(list, func(other *Run) bool { return other.ID == r.ID })
	if i < 0 {
		return list
	}
	return slices.Concat(list[:i], list[i+1:])
}

// Configure makes the book that of a configuration. A new or changed schedule counts from now on.
// It returns the former names of renamed jobs, by the new ones.
func (e *Edit) Configure(specs []Spec) (renamed map[string]string) {
	if len(specs)+len(e.book.Jobs) == 0 {
		return nil
	}
	renamed = e.book.Renames(specs, e.Legacy)
	for name, former := range renamed {
		e.jobs()[name] = e.book.Jobs[former]
		delete(e.book.Jobs, former)
	}
	for name := range e.jobs() {
		e.job(name).Removed = true
	}
	for _, spec := range specs {
		j := e.job(spec.Name)
		if j == nil {
			j = &Job{Spec: &Spec{}}
			e.own[j], e.jobs()[spec.Name] = true, j
		}
		if spec.Schedule != j.Schedule || spec.Timezone != j.Timezone {
			j.Fired, j.Offset = 0, 0
		}
		if !slices.Equal(spec.After, j.After) {
			j.Succeeded = e.keptSuccesses(j, spec.After, renamed)
		}
		j.Spec, j.Removed = &spec, false
	}
	for name, j := range e.jobs() {
		if j.Gone() {
			delete(e.book.Jobs, name)
		} else if j.Removed {
			j.Fired, j.Offset = 0, 0
		}
	}
	return renamed
}
