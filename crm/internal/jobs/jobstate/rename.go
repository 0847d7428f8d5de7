package jobstate

import (
	"maps"
	"reflect"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Renames returns the former names of the jobs that a configuration renames, by their new names.
// A job takes over only from a job that the same change removes. See [Edit] for legacy.
func (b Book) Renames(specs []Spec, legacy bool) map[string]string {
	removed, renames := maps.Clone(b.Jobs), map[string]string{}
	maps.DeleteFunc(removed, func(_ string, j *Job) bool { return j.Removed })
	for _, spec := range specs {
		delete(removed, spec.Name)
	}
	names := mapkeys.Sorted(removed)
	for _, spec := range specs {
		if j := b.Jobs[spec.Name]; j != nil && (legacy || !j.Gone()) {
			continue
		}
		i := slices.IndexFunc(names, func(name string) bool {
			old := removed[name].Spec
			if legacy {
				return old.Command == spec.Command && old.User == spec.User && old.Schedule == spec.Schedule
			}
			return spec.RenamedFrom == name || old.RenamedFrom == spec.Name && sameWork(*old, spec) // a rollback
		})
		if i >= 0 {
			renames[spec.Name] = names[i]
			names = slices.Delete(names, i, i+1)
		}
	}
	return renames
}

// sameWork compares two jobs, except for the fields that contain job names.
func sameWork(a, b Spec) bool {
	a.Name, a.RenamedFrom, a.After, a.Locations = b.Name, b.RenamedFrom, b.After, b.Locations
	return reflect.DeepEqual(a, b)
}
