package jobstate

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// startFollowers gives a run to each job whose predecessors have now all succeeded.
func (e *Edit) startFollowers(done string) {
	followers := map[string]bool{}
	for name, j := range e.book.Jobs {
		if !j.Removed && slices.Contains(j.After, done) && !slices.Contains(j.Succeeded, done) {
			followers[name] = true
		}
	}
	for _, name := range mapkeys.Sorted(followers) {
		j := e.job(name)
		if j.Succeeded = append(slices.Clip(j.Succeeded), done); len(j.Succeeded) == len(j.After) {
			j.Succeeded = nil
			r := e.newRun(j, Follows)
			r.By = done
			e.trigger(j, r)
		}
	}
}

// withdrawSuccess makes the followers of a job disregard its last success, because the job has a newer run.
func (e *Edit) withdrawSuccess(job string) {
	if e.Legacy {
		return
	}
	for name, j := range e.book.Jobs {
		if i := slices.Index(j.Succeeded, job); i >= 0 {
			e.job(name).Succeeded = slices.Concat(j.Succeeded[:i], j.Succeeded[i+1:])
		}
	}
}

// keptSuccesses returns a follower's successes under a new list of predecessors. Only renames preserve them.
func (e *Edit) keptSuccesses(j *Job, after []string, renamed map[string]string) []string {
	former := func(name string) string { return cmp.Or(renamed[name], name) }
	if e.Legacy || !slices.Equal(slices.Sorted(slices.Values(lists.Map(after, former))), j.After) {
		return nil
	}
	return lists.Filter(after, func(name string) bool { return slices.Contains(j.Succeeded, former(name)) })
}
