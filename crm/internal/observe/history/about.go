package history

import "regexp"

// The state's remarks about what people asked for begin with what they are about. These are
// their forms (t.audit in package crm/state), each with its node and its resource.
var remarks = []*regexp.Regexp{
	regexp.MustCompile(`^node (?P<node>\S+?)(?::| leaves| stays| removed$)`),
	regexp.MustCompile(`^fencing of (?P<node>\S+) requested$`),
	regexp.MustCompile(`^failed fencings of (?P<node>\S+) forgotten$`),
	regexp.MustCompile(` confirmed that node (?P<node>\S+) is off$`),
	regexp.MustCompile(` took over from (?P<node>\S+)$`),
	regexp.MustCompile(`^resource (?P<resource>\S+?)(?::| is gone)`),
	regexp.MustCompile(`^restart of (?P<resource>\S+)$`),
	regexp.MustCompile(`^manual rule \S+: (?P<resource>\S+) on (?P<node>\S+), score `),
	regexp.MustCompile(`^manual rules of (?P<resource>\S+) removed`),
	regexp.MustCompile(`^move (?P<resource>\S+) to (?P<node>\S+)$`),
	regexp.MustCompile(`^cleanup of (?:all resources|(?P<resource>\S+)) on (?:all nodes|(?P<node>\S+))$`),
}

// named gives an event that a person caused the names of the node and the resource that it is
// about. Events of earlier versions are on the disk without them.
func (e Event) named() Event {
	if e.Kind != Change || e.Node != "" || e.Resource != "" {
		return e
	}
	for _, r := range remarks {
		found := r.FindStringSubmatch(e.What)
		if found == nil {
			continue
		}
		for i, name := range r.SubexpNames() {
			switch name {
			case "node":
				e.Node = found[i]
			case "resource":
				e.Resource = found[i]
			}
		}
		return e
	}
	return e
}
