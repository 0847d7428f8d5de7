package apitypes

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/nodeset"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// File is a file of the configuration, and what each of its nodes has.
type File struct {
	Path    string `json:"path"`
	Version int64  `json:"version"` // of the configuration that last changed it
	Nodes   []Copy `json:"nodes"`
}

// Secret is what the nodes have of a secret. It never has the value.
type Secret struct {
	Name    string    `json:"name"`
	Carried bool      `json:"carried"` // else it is a file that somebody wrote on the nodes
	By      string    `json:"by,omitempty"`
	At      time.Time `json:"at,omitzero"`
	Used    bool      `json:"used"` // the configuration names it
	Nodes   []Copy    `json:"nodes"`
}

// Copy is a file or a secret on one node.
type Copy struct {
	Node string `json:"node"`
	// State is ok, or away for a node that does not answer. Else it is the code of a file's fault, or for a secret
	// one of behind, changed, own and missing.
	State string `json:"state"`
	Why   string `json:"why,omitempty"`
	// Unfinished means that the node is still updating its files, so the fault is provisional.
	Unfinished bool `json:"unfinished,omitempty"`
}

// The states of a copy that are no code.
const (
	CopyOK      = "ok"
	CopyAway    = "away"
	CopyWaiting = "waiting" // for its turn in a rollout
	CopyMissing = "missing"
)

// FileRequest is about a file of the configuration on one node.
type FileRequest struct {
	Path string `json:"path"`
	Node string `json:"node"`
}

// FileDifference is how a node's file differs from the wanted one.
type FileDifference struct {
	Node    string   `json:"node"`
	Lines   []string `json:"lines"`             // of a unified diff; none if the two are equal
	Content []byte   `json:"content,omitempty"` // of the node's file, unless that has secrets
}

// SecretRequest sets a secret to a value or to a random one, or deletes it.
type SecretRequest struct {
	Value    []byte `json:"value,omitempty"`
	Generate bool   `json:"generate,omitempty"`
	Delete   bool   `json:"delete,omitempty"`
	Force    bool   `json:"force,omitempty"` // delete or generate one that the configuration names
}

// DeliveryRequest is what one member asks another about files and secrets.
type DeliveryRequest struct {
	Verb  DeliveryVerb `json:"verb"`
	Index uint64       `json:"index,omitempty"` // the node first applies the log that far
	Name  string       `json:"name,omitempty"`  // a path, or the name or ID of a secret
	Value []byte       `json:"value,omitempty"`
}

// DeliveryVerb is the kind of a [DeliveryRequest].
type DeliveryVerb string

// The verbs.
const (
	DeliveryLook    DeliveryVerb = "look"    // compare everything now, and repair the named file
	DeliveryCompare DeliveryVerb = "compare" // show how a file differs
	DeliveryOffer   DeliveryVerb = "offer"   // store a value under an ID
	DeliveryFetch   DeliveryVerb = "fetch"   // give the value with an ID
	DeliveryReveal  DeliveryVerb = "reveal"  // give the value that the node uses for a name, if it has one
)

// DeliveryAnswer answers a [DeliveryRequest].
type DeliveryAnswer struct {
	Faults     fault.List        `json:"faults,omitempty"`
	Secrets    map[string]string `json:"secrets,omitempty"` // the state of each
	Difference string            `json:"difference,omitempty"`
	Value      []byte            `json:"value,omitempty"`
	Unfinished bool              `json:"unfinished,omitempty"` // the node is still updating its files
}

// Faulty reports whether a node that answers has something else than it should.
func (c Copy) Faulty() bool {
	return c.State != CopyOK && c.State != CopyAway && c.State != CopyWaiting
}

// FoldCopies has a line for each state, with its nodes: "n[1-2] ok".
func FoldCopies(all []Copy) (lines []string) {
	words := map[finding.Code]string{fault.FileNotPlaced: "not in place: ", fault.FileChanged: "", fault.ThenFailed: "in place, but its 'then' command failed: "}
	nodes := map[string][]string{}
	for _, c := range all {
		text := strings.TrimSuffix(c.State+": "+c.Why, ": ")
		if c.Unfinished && c.State == string(fault.ThenFailed) {
			text = "in place, but its 'then' command is still running"
		} else if word, ok := words[finding.Code(c.State)]; ok {
			text = word + c.Why
		}
		if nodes[text] = append(nodes[text], c.Node); len(nodes[text]) == 1 {
			lines = append(lines, text)
		}
	}
	return lists.Map(lines, func(text string) string { return nodeset.Fold(nodes[text]) + " " + text })
}
