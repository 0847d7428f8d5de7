package fencing

import (
	"cmp"
	"slices"
)

// Absent explains, for each device that is in none of the target's levels, why it is not
// used. It does not repeat the problems that [Plan] has already reported.
func Absent(target string, devices []Device, levels []Level, problems []Problem) []Problem {
	var absent []Problem
	for _, d := range devices {
		used := slices.ContainsFunc(levels, func(l Level) bool {
			return slices.ContainsFunc(l.Steps, func(s Step) bool { return s.Device == d.Name })
		})
		told := slices.ContainsFunc(problems, func(p Problem) bool {
			return p.Subject == d.Name && p.unusedFor == target
		})
		if used || told {
			continue
		}
		settings, _ := d.Settings()
		r := d.reaches(target, settings, false)
		why := cmp.Or(r.why, "the fencing levels configured for "+target+" do not include this device")
		absent = append(absent, problemf(d.Name, "is not used for %s: %s", target, why))
	}
	slices.SortFunc(absent, func(a, b Problem) int { return cmp.Compare(a.Subject, b.Subject) })
	return absent
}
