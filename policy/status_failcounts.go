package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// failureSum adds up the failures of a resource on a node.
type failureSum struct {
	count int
	last  int64 // epoch seconds of the latest

	// counted is count without the failures that ignoresFailure selects. Those still expire by failure-timeout.
	counted int
}

func (s *failureSum) add(more failureSum) {
	s.count = addScores(s.count, more.count)
	s.counted = addScores(s.counted, more.counted)
	s.last = max(s.last, more.last)
}

// failureTable indexes a node's failure attributes by resource name, with and
// without instance number.
type failureTable struct {
	exact, base map[string]*failureSum
	ignored     []string // NAME#OP_INTERVAL of the counts that ignoresFailure selects
}

const (
	failCountPrefix   = "fail-count-"
	lastFailurePrefix = "last-failure-"
)

// failureTable reads the attributes fail-count-NAME#OP_INTERVAL and
// last-failure-NAME#OP_INTERVAL.
func (m *model) failureTable(n *node) *failureTable {
	if n.failures != nil {
		return n.failures
	}
	t := &failureTable{exact: map[string]*failureSum{}, base: map[string]*failureSum{}}
	n.failures = t
	for _, name := range mapkeys.Sorted(n.attrs) {
		value := n.attrs[name]
		if rest, ok := strings.CutPrefix(name, failCountPrefix); ok {
			if rsc, ok := failureName(rest); ok {
				if v, good := m.colours.parseScore(value, 0); good {
					sum := failureSum{count: v, counted: v}
					if m.ignoresFailure(rest) {
						sum.counted, t.ignored = 0, append(t.ignored, rest)
					}
					t.add(rsc, sum)
				}
			}
		} else if rest, ok := strings.CutPrefix(name, lastFailurePrefix); ok {
			if rsc, ok := failureName(rest); ok {
				if v, good := parseInt(value); good {
					t.add(rsc, failureSum{last: v})
				}
			}
		}
	}
	return t
}

// ignoresFailure reports whether NAME#OP_INTERVAL is a start, stop, promotion or demotion with on-fail=ignore.
// The replicated state counts every failure, a failed stop as INFINITY. Such a count must not ban the node
// once another failure has replaced the ignored one in the history. The counts of a CIB are used as they are.
func (m *model) ignoresFailure(key string) bool {
	name, op, _ := strings.Cut(key, "#")
	switch task := strings.TrimSuffix(op, "_0"); task {
	case TaskStart, TaskStop, TaskPromote, TaskDemote:
		r := cmp.Or(m.byID[name], m.byID[baseName(name)+":0"])
		return m.st.Careful && r != nil && !r.isCollective() && m.opInfo(r, opKey{task, 0}).onFail == "ignore"
	}
	return false
}

// ignoredFailCounts returns the value of [Plan.IgnoredFailCounts].
func (m *model) ignoredFailCounts() []FailCountKey {
	var out []FailCountKey
	for _, n := range m.nodes {
		for _, key := range m.failureTable(n).ignored {
			out = append(out, FailCountKey{n.name, key})
		}
	}
	return out
}

func (t *failureTable) add(name string, more failureSum) {
	for _, x := range []struct {
		index map[string]*failureSum
		name  string
	}{{t.exact, name}, {t.base, baseName(name)}} {
		if x.index[x.name] == nil {
			x.index[x.name] = &failureSum{}
		}
		x.index[x.name].add(more)
	}
}

// failureName takes NAME out of NAME#OP_INTERVAL.
func failureName(s string) (string, bool) {
	name, op, ok := strings.Cut(s, "#")
	i := strings.LastIndexByte(op, '_')
	if !ok || i < 1 || i == len(op)-1 {
		return "", false
	}
	var n int
	return name, digits(op[i+1:], &n)
}

// failCountOptions tell what to take into account.
type failCountOptions struct {
	effective bool      // expired failures do not count
	launched  bool      // failures of what the resource runs count, too
	entry     *OpRecord // the history entry in question
}

// failCount reads how often a resource failed on a node, and when last.
func (m *model) failCount(r *resource, n *node, o failCountOptions) failureSum {
	t := m.failureTable(n)
	var sum failureSum
	found := t.exact[r.historyName()]
	if !r.unique {
		found = t.base[baseName(r.historyName())]
	}
	if found != nil {
		sum = *found
	}
	if sum.count > 0 && r.failTimeout > 0 && m.failureBlocks(r, n, o.entry) {
		r.failTimeout = 0
		m.problem(false, r.name, r.cfg.Pos, "failure-timeout of %q is ignored while the resource is blocked by a failure", r.name)
	}
	if o.effective && sum.count > 0 && sum.last > 0 && r.failTimeout > 0 &&
		m.now.Unix() > sum.last+roundedSeconds(r.failTimeout) {
		sum.count, sum.counted = 0, 0
	}
	if o.launched && len(r.launches) > 0 && !r.bundled() {
		for _, l := range r.launches {
			inner := m.failCount(l, n, failCountOptions{effective: o.effective})
			sum.count += inner.count
			sum.counted += inner.counted
			sum.last = max(sum.last, inner.last)
		}
	}
	if sum.count == 0 {
		sum.last = 0
	}
	return sum
}

// failureBlocks tells whether a recorded failure is one with on-fail=block,
// which never expires.
func (m *model) failureBlocks(r *resource, n *node, entry *OpRecord) bool {
	ops := m.operations(r)
	for i := range ops {
		op := &ops[i]
		if attr(op.Attributes, "on-fail") != "block" {
			continue
		}
		if entry != nil {
			if blockingEntry(r, op, entry) {
				return true
			}
			continue
		}
		h := m.history(n, baseName(r.id))
		if h == nil {
			continue
		}
		for j := range h.Ops {
			if blockingEntry(r, op, &h.Ops[j]) {
				return true
			}
		}
	}
	return false
}

func blockingEntry(r *resource, op *Op, e *OpRecord) bool {
	if e.IntervalMS != op.intervalMS() || !strings.EqualFold(e.Operation, op.Name) {
		return false
	}
	name := baseName(r.id)
	if e.ID == name+"_last_failure_0" {
		return true
	}
	return e.ID == fmt.Sprintf("%s_%s_%d", name, e.Operation, e.IntervalMS) && e.RC != expectedRC(e)
}

// history finds what a node remembers under a name.
func (m *model) history(n *node, id string) *ResourceHistory {
	h := m.histories[strings.ToLower(n.name)]
	if h == nil {
		return nil
	}
	return h.of(id)
}

// expired tells whether an entry of the history is too old to count, and
// schedules the clearing of failures that went with it.
func (rd *reading) expired(x *result) bool {
	r, m, n := rd.r, rd.m, rd.n
	if x.Status == OpNotInstalled {
		return false
	}
	expired := false
	timeout := roundedSeconds(r.failTimeout)
	lastFailure := strings.HasSuffix(x.ID, "_last_failure_0")
	if at, known := x.changedAt(); timeout > 0 && known {
		expired = m.now.Unix() >= at+timeout
		if expired && r.reconnect > 0 && x.Operation == TaskMonitor && x.IntervalMS > 0 && m.opt.fencing &&
			r.guest != nil && !r.guest.wasFenced {
			expired = false
		}
		effective := m.failCount(r, n, failCountOptions{effective: true, entry: x.OpRecord})
		if effective.count != 0 {
			m.recheck(effective.last + timeout + 1)
		}
		if expired {
			plain := m.failCount(r, n, failCountOptions{entry: x.OpRecord})
			switch {
			case plain.count != 0 && effective.count == 0:
				m.clearFailCount(r, n, "the failure expired")
			case plain.count != 0:
				expired = false
			case lastFailure && r.reconnect > 0:
				m.clearFailCount(r, n, "reconnect interval is set")
			}
		}
	}
	if !expired && lastFailure && (x.Operation == TaskStart || x.Operation == TaskMonitor) {
		rd.clearIfChanged(x.OpRecord)
	}
	if !expired && lastFailure && m.st.Careful && (x.Operation == TaskPromote || x.Operation == TaskDemote || x.Operation == TaskNoticed) {
		rd.clearRoleFailure(*x.OpRecord)
	}
	if expired && x.probe() {
		switch x.RC {
		case rcOK, rcNotRunning, rcPromoted, rcDegraded, rcDegradedPromote:
			expired = false
		}
	}
	return expired
}

// clearIfChanged forgives failures of parameters that have changed since.
func (rd *reading) clearIfChanged(o *OpRecord) {
	r, m, n := rd.r, rd.m, rd.n
	check := func() {
		if d := m.compareDigests(r, n, o); d == digestRestart || d == digestChanged {
			m.clearFailCount(r, n, "resource parameters have changed")
		}
	}
	if m.addressUnknown(r) {
		m.deferred = append(m.deferred, check)
		return
	}
	check()
}

// TaskNoticed is the operation of a failure that no monitor has found.
const TaskNoticed = "asyncmon"

// clearRoleFailure is clearIfChanged for a failed promotion or demotion, and for a noticed failure. In a CIB they
// outlast the parameters that caused them.
//
// Invariant: it is kept while the instance is active, whose role is not known after such a failure.
func (rd *reading) clearRoleFailure(o OpRecord) {
	r, m, n := rd.r, rd.m, rd.n
	if o.Digest == "" || o.Digest == RestartAsked {
		return
	}
	o.Operation = cmp.Or(o.DigestsOf, o.Operation)
	m.deferred = append(m.deferred, func() {
		if d := m.compareDigests(r, n, &o); !r.activeOn(n) && (d == digestRestart || d == digestChanged) {
			m.clearFailCount(r, n, "resource parameters have changed")
		}
	})
}

// clearFailCount schedules that the failures of a resource on a node are
// forgotten.
func (m *model) clearFailCount(r *resource, n *node, why string) *action {
	a := m.create(r, TaskClearFailCount, 0, n, false)
	a.setReason(Reason{Rule: "failures-cleared", Object: r.id, Text: why, Pos: r.cfg.Pos}, false)
	if m.opt.fencing && r.reconnect > 0 && r.guest != nil {
		m.orderActions(m.fenceAction(r.guest, m.opt.fencingAction), a, firstImpliesThen)
	}
	return a
}

// clearingScheduled tells whether the failures will be forgotten.
func (r *resource) clearingScheduled(n *node) bool {
	return slices.ContainsFunc(r.with(opKey{TaskClearFailCount, 0}), func(a *action) bool { return a.node == n })
}

// reachedThreshold tells whether a resource failed too often on a node.
func (m *model) reachedThreshold(r *resource, n *node) bool {
	if r.threshold == 0 || r.failureIgnored {
		return false
	}
	f := m.countedFailures(r, n)
	return f.count > 0 && r.threshold-f.count <= 0
}

// countedFailures are those that count towards migration-threshold. A health check whose failures
// are ignored only reports, so its count is left out.
func (m *model) countedFailures(r *resource, n *node) failureSum {
	f := m.failCount(r, n, failCountOptions{effective: true, launched: true})
	f.count = f.counted
	if f.count == 0 || f.count >= infinity {
		return f
	}
	name := r.historyName()
	if !r.unique {
		name = baseName(name)
	}
	for _, op := range m.operations(r) {
		if op.Check() != "" && m.failureResponse(r, TaskMonitor, op.intervalMS()) == respIgnore {
			count, _ := parseInt(n.attrs[fmt.Sprintf("%s%s#%s_%d", failCountPrefix, name, TaskMonitor, op.intervalMS())])
			f.count -= int(count)
		}
	}
	return f
}
