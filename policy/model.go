package policy

import (
	"fmt"
	"strings"
	"time"
)

// model is everything one decision knows and builds. It lives for one call of
// Decide.
type model struct {
	cfg *Config
	st  *Status
	now time.Time

	opt     options
	colours healthColours
	quorum  bool

	nodes     []*node // in display order
	byIndex   []*node
	nodeByID  map[string]*node // lower-case id
	nodeNamed map[string]*node // lower-case name

	resources  []*resource // top level
	removed    []*resource // those of them that only the history knows
	byID       map[string]*resource
	byHistory  map[string][]*resource
	byTemplate map[string][]string
	tags       map[string]*Tag
	haveFencer bool // a fencing device exists

	tickets     map[string]*ticket
	interrupted map[string][]*node // by primitive; see NodeState.Interrupted

	locations []*location // in order of creation
	orderings []*ordering
	spreads   []*spread

	actions      []*action // in order of creation
	actionSlab   slab[action]
	listSlab     slab[*action]
	keyedSlab    slab[keyed]
	relationSlab slab[relation]
	orderingSlab slab[ordering]
	numRelations int
	texts        texts // of the plan
	reasonSlab   slab[Reason]
	clusterActs  map[string]*action
	deferred     []func() // checks that wait for the assignment
	launchStops  []*resource

	refIndex  *refs
	opsOf     map[*Resource]*knownOps
	recheckAt int64
	problems  []Problem
	seenProbs map[Problem]bool
	histories map[string]*nodeHistory // by lower-case node name
	sortedOps []*OpRecord             // of the history entry that is being read
	owners    []*resource             // of the history that was read last

	assigningDone bool
	amountNames   []string     // what utilization speaks of
	ranks         []rankedNode // of the resource that is being placed
	colocated     []*resource  // what must be with it
	tableRoom     []entry      // for new tables
	spareTables   []table      // that nobody uses any more
	trace         *trace       // of explanations only
	version       int          // changes when something gets or loses a node, or an action is made
	pairings      map[events]*pairing
	opMetas       []map[string]string // the latest that differ
	cloneMetas    []*cloneMeta        // that operations are told
	updates       int                 // how many updates of actions are left

	fenceCauses   []FenceCause
	standbyCauses []StandbyCause
	keepStopped   []string
	barred        []Barred
}

func newModel(in Input) *model {
	return &model{
		cfg: in.Config, st: in.Status, now: in.Now.Truncate(time.Second), quorum: in.Status.Quorum,
		nodeByID: map[string]*node{}, nodeNamed: map[string]*node{},
		byHistory:  map[string][]*resource{},
		byTemplate: map[string][]string{}, tags: map[string]*Tag{}, interrupted: map[string][]*node{},
		tickets: map[string]*ticket{}, clusterActs: map[string]*action{}, pairings: map[events]*pairing{},
		seenProbs: map[Problem]bool{}, opsOf: map[*Resource]*knownOps{}, histories: map[string]*nodeHistory{},
	}
}

// problem notes something wrong with the configuration, once.
func (m *model) problem(isError bool, object string, pos Pos, format string, args ...any) {
	p := Problem{Error: isError, Object: object, Text: Shorten(fmt.Sprintf(format, args...)), Pos: pos}
	if !m.seenProbs[p] {
		m.seenProbs[p] = true
		m.problems = append(m.problems, p)
	}
}

// Shorten cuts the middle out of a long text. The ends stay, because a message says what is wrong before or after the
// value.
func Shorten(text string) string {
	const most, kept = 1000, 400
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:kept], "") + " … " + strings.ToValidUTF8(text[len(text)-kept:], "")
}

// recheck notes a moment (epoch seconds) at which the decision may change.
func (m *model) recheck(t int64) {
	if t > m.now.Unix() && (m.recheckAt == 0 || t < m.recheckAt) {
		m.recheckAt = t
	}
}
