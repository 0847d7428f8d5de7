package balance

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
)

// subjectOf is a verdict that only says what it is about: a server under the service's checks.
func (s Service) subjectOf(m Server) Verdict {
	questions := make([]string, len(s.Checks))
	for i, c := range s.Checks {
		if questions[i] = c.String(); c.Port == 0 {
			questions[i] += " at " + strconv.Itoa(s.Target(m).Port)
		}
	}
	slices.Sort(questions)
	digest := fnv.New64a()
	fmt.Fprint(digest, m.Address, questions)
	return Verdict{Server: m.Endpoint(), Checks: strconv.FormatUint(digest.Sum64(), 36)}
}

// Assign files verdicts under the names that their servers have now, and leaves out the others.
//
// Invariant: a verdict belongs to what was checked. It follows a server that is renamed, and does not
// pass to another address or port with the name. If only the checks have changed, it is the best guess
// until those answer, and ends no connection.
func (s Service) Assign(members []Server, verdicts map[string]Verdict) map[string]Verdict {
	byChecks, byServer := map[string]Verdict{}, map[string]Verdict{}
	for _, name := range slices.Sorted(maps.Keys(verdicts)) {
		if v := verdicts[name]; !v.Away {
			byChecks[v.Checks], byServer[v.Server] = v, v
		}
	}
	assigned := map[string]Verdict{}
	for _, m := range members {
		now := s.subjectOf(m)
		named, isNamed := verdicts[m.Name]
		if isNamed && named.Server == "" { // it says nothing of its subject
			named.Server, named.Checks = now.Server, now.Checks
		}
		if isNamed && named.Server == now.Server {
			assigned[m.Name] = named
		} else if v, ok := byServer[now.Server]; ok {
			assigned[m.Name] = v
		} else if v, ok := byChecks[now.Checks]; ok { // the checks ask a port of their own
			v.Server = now.Server
			assigned[m.Name] = v
		} else if isNamed && !named.Good {
			named.Server, named.Away = now.Server, true
			assigned[m.Name] = named
		}
	}
	return assigned
}
