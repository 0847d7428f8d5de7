package remoteexec

import (
	"fmt"
	"slices"
)

// Progress is one line of the answer to an errand. The first has the nodes, and each node's last one its outcome.
type Progress struct {
	Nodes   []string `json:"nodes,omitempty"`   // all that are asked
	Warning string   `json:"warning,omitempty"` // why the cluster's audit lacks this errand

	Node    string   `json:"node,omitempty"`
	Stdout  []byte   `json:"stdout,omitempty"`
	Stderr  []byte   `json:"stderr,omitempty"`
	Outcome *Outcome `json:"outcome,omitempty"`
}

// Result is how an errand has ended on a node.
type Result string

// The results.
const (
	OK        Result = "ok"
	Failed    Result = "failed"    // by its exit code, or it could not be done there
	TimedOut  Result = "timeout"   // it was ended at its deadline
	Unreached Result = "unreached" // nothing was done there
	Unknown   Result = "unknown"   // it was broken off, and may have had its effect
)

// Outcome is the end of an errand on one node.
type Outcome struct {
	Node    string `json:"node"`
	Result  Result `json:"result"`
	Code    int    `json:"exit-code"`         // the command's; 124 for a timeout, 102 if unreached or unknown
	Why     string `json:"why,omitempty"`     // what the exit code does not say
	Omitted int64  `json:"omitted,omitempty"` // bytes of output beyond the limit
	TookMS  int64  `json:"took-ms"`
}

// codes are the exit codes of the results.
var codes = map[Result]int{Failed: 1, TimedOut: 124, Unreached: 102, Unknown: 102}

// Ended is an outcome with the usual exit code of its result.
func Ended(r Result, format string, args ...any) Outcome {
	return Outcome{Result: r, Code: codes[r], Why: fmt.Sprintf(format, args...)}
}

// Error lets an outcome be the cause of a context's end.
func (o Outcome) Error() string { return o.Why }

// Outcomes are those of all nodes of an errand.
type Outcomes []Outcome

// Code is the worst exit code: that of a node without an answer, else of a timeout, else the highest.
func (all Outcomes) Code() (code int) {
	for _, r := range []Result{Unreached, Unknown, TimedOut} {
		if slices.ContainsFunc(all, func(o Outcome) bool { return o.Result == r }) {
			return codes[r]
		}
	}
	for _, o := range all {
		code = max(code, o.Code)
	}
	return code
}

// Failed are the nodes whose result is not OK.
func (all Outcomes) Failed() (nodes []string) {
	for _, o := range all {
		if o.Result != OK {
			nodes = append(nodes, o.Node)
		}
	}
	return nodes
}
