package lookup

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Movement is the change of one resource's place or role.
type Movement struct {
	Resource string             `json:"resource"`
	From     []policy.Placement `json:"from,omitempty"` // where it would be without the change
	To       []policy.Placement `json:"to,omitempty"`   // where it will be
}

// Stops says whether the resource ends up running nowhere.
func (m Movement) Stops() bool { return len(m.From) > 0 && len(m.To) == 0 }

// String is "web: n1 -> n2", "db: stops", "ip: starts on n1".
func (m Movement) String() string {
	from, to := places(m.From), places(m.To)
	switch {
	case from == "":
		return m.Resource + ": starts on " + to
	case to == "":
		return m.Resource + ": stops (" + from + ")"
	}
	return m.Resource + ": " + from + " -> " + to
}

func places(list []policy.Placement) string {
	var out []string
	for _, p := range list {
		text := p.Node
		if p.Role == policy.RolePromoted || p.Role == policy.RoleUnpromoted {
			text += " " + string(p.Role)
		}
		out = append(out, text)
	}
	return strings.Join(out, ", ")
}

func Movements(before, after []policy.Placement) []Movement {
	from, to := ByResource(before), ByResource(after)
	names := map[string]bool{}
	for name := range from {
		names[name] = true
	}
	for name := range to {
		names[name] = true
	}
	out := []Movement{}
	for _, name := range mapkeys.Sorted(names) {
		if !slices.EqualFunc(from[name], to[name], func(a, b policy.Placement) bool { return a.Node == b.Node && a.Role == b.Role }) {
			out = append(out, Movement{Resource: name, From: from[name], To: to[name]})
		}
	}
	return out
}
