package reach

import "strings"

// Result is what a node has found for one address. It is "" until the node has tested for long enough.
type Result string

// The results.
const (
	Yes    Result = "yes"
	No     Result = "no"
	Unsure Result = "unsure" // the latest rounds differ
	Unable Result = "unable" // the node cannot send pings
)

const prefix = "reaches-"

// Attribute is the name of the node attribute for an address.
func Attribute(address string) string { return prefix + address }

// Of reads the result for an address from a node's attributes.
func Of(attributes map[string]string, address string) Result {
	return Result(attributes[Attribute(address)])
}

// Reported returns the results among a node's attributes, by address.
func Reported(attributes map[string]string) map[string]Result {
	out := map[string]Result{}
	for name, value := range attributes {
		if address, ok := strings.CutPrefix(name, prefix); ok {
			if parsed, _ := Parse(address); len(parsed) == 1 {
				out[address] = Result(value)
			}
		}
	}
	return out
}

// settled is the number of equal rounds in a row that make a result.
const settled = 5

// Tally counts a node's rounds for one address.
//
// Invariant: a node is unsure at its first round that differs, and sure only some seconds later. Nodes notice the loss
// or the return of a router up to two seconds apart, so none says Yes while another one says No for the same event.
type Tally struct {
	last Result
	run  int
}

// Take counts a round, and returns what the node is to report. told is what it has reported so far.
func (t *Tally) Take(round, told Result) Result {
	if round != t.last {
		*t = Tally{last: round}
	}
	switch t.run++; {
	case t.run >= settled:
		return round
	case told == "" || told == round:
		return told
	}
	return Unsure
}
