package api

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/policy"
)

// How long the nodes have to look at a change: all of them together, and how much less
// each of them takes, so that what it has found by then arrives.
const (
	checkLimit = 12 * time.Second
	checkSpare = 2 * time.Second
)

func query(o apitypes.CheckOptions, flags ...string) string {
	q := url.Values{}
	for _, name := range flags {
		q.Set(name, "yes")
	}
	for name, on := range map[string]bool{"force": o.Force, "unasked": o.Unasked, "all": o.All} {
		if on {
			q.Set(name, "yes")
		}
	}
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}

// readCandidate takes a candidate from a request.
func readCandidate(c *apitypes.Candidate, r *http.Request) error {
	q := r.URL.Query()
	c.CheckOptions = apitypes.CheckOptions{Force: q.Get("force") != "", Unasked: q.Get("unasked") != "", All: q.Get("all") != ""}
	return decode(r, c)
}

// reading is how a candidate is read: as one that this cluster is to act on. A backup
// opens with whatever an earlier version took.
func (s *Server) reading(c *apitypes.Candidate) config.Options {
	return config.Options{
		Agents: clusterAgents{s.catalog, s}, KnownNodes: s.knownNodes(), NodeAddresses: s.backend.Cluster().Addresses(), ClusterNames: s.clusterNames(), ToRun: !c.Restored, InForce: s.backend.State().Config.Policy, Force: c.Force,
		RolesInForce: func() []config.ACLRole { return s.decodeInForce().Roles },
	}
}

// clusterBlock begins the block that names the cluster.
var clusterBlock = regexp.MustCompile(`(?m)^[ \t]*cluster[ \t]+"?([^"\s{]+)`)

// clusterNames are what the cluster is called: by itself, and by the text in force.
func (s *Server) clusterNames() []string {
	names := []string{s.backend.Cluster().Name}
	for _, doc := range s.backend.State().Config.Documents {
		for _, found := range clusterBlock.FindAllSubmatch([]byte(doc.Text), -1) {
			names = append(names, string(found[1]))
		}
	}
	return names
}

// ask has every node that may run them look at the resources that a candidate brings or
// changes. What cannot run refuses the candidate; a silent node does not.
func (s *Server) ask(ctx context.Context, c *apitypes.Candidate, set config.Set, dec *config.Decoded) config.Diagnostics {
	if c.Unasked {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	st := s.backend.State()
	before, alerts := st.Config.Policy, func() []config.Alert { return Alerts(st) }
	if c.All {
		before, alerts = &policy.Config{}, func() []config.Alert { return nil }
	}
	round := precheck.Changes(st, time.Now(), before, dec.Policy)
	round.TryServers(before, dec.Policy, s.backend.Cluster().Addresses())
	round.AskFirewalls(time.Now(), s.backend.Cluster().Addresses())
	round.Compare(config.Disks(before, s.catalog), config.Disks(dec.Policy, s.catalog))
	round.AskForAlerts(alerts, dec.Alerts)
	round.AskForWatchdog(dec.Cluster.Watchdog)
	silent := s.askAll(ctx, round)
	findings := round.Findings(silent)
	if len(findings) > 0 { // an agent, a script or a server may repeat a sensitive value
		hidden := append(config.SensitiveIn(set).All(), config.SensitiveIn(apitypes.SetOf(st.Config.Documents)).All()...)
		for i, f := range findings {
			findings[i].Text = fenceagent.Hide(hidden, f.Text)
		}
	}
	if joining := s.backend.Cluster().Joining(st); len(joining) > 0 && len(round.Questions) > 0 {
		findings = append(findings, precheck.Finding{Nodes: joining, Text: "not asked, because it has yet to join: 'crm status' shows when it is online"})
	}
	found := precheck.Diagnostics(set, dec, findings, precheck.Strictness{Force: c.Force, Lenient: c.Restored || c.All})
	if !found.HasErrors() {
		s.checked.put(questionsOf(c, st))
	}
	return found
}

// askAll asks the nodes at the same time. It says of those that did not answer why.
func (s *Server) askAll(ctx context.Context, round *precheck.Round) (silent map[string]string) {
	var mu sync.Mutex
	var asked sync.WaitGroup
	silent = map[string]string{}
	for node, questions := range round.Questions {
		asked.Go(func() {
			answers, err := s.backend.Check(ctx, node, questions, checkLimit-checkSpare)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				silent[node] = whySilent(err)
				return
			}
			round.Take(node, answers)
		})
	}
	asked.Wait()
	return silent
}

func whySilent(err error) string {
	switch e := apitypes.AsError(err); e.Kind {
	case apitypes.NoSuch:
		return "it runs an older version, which can not be asked"
	case apitypes.NotConnected, apitypes.Timeout:
		return "it did not answer in time"
	default:
		return e.Message
	}
}

// postCheck answers another member, or a person at this node.
func (s *Server) postCheck(r *http.Request) (any, error) {
	var req apitypes.CheckRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	limit := time.Duration(req.LimitMS) * time.Millisecond
	if limit <= 0 || limit > checkLimit {
		limit = checkLimit
	}
	return s.backend.Check(r.Context(), s.backend.Self(), req.Questions, limit)
}

// Check asks the node behind the client whether it could run resources. It has that long.
func (c *Client) Check(ctx context.Context, questions []precheck.Question, limit time.Duration) ([]precheck.Answer, error) {
	list, err := call[[]precheck.Answer](ctx, c, http.MethodPost, "check", apitypes.CheckRequest{Questions: questions, LimitMS: limit.Milliseconds()})
	if err != nil {
		return nil, err
	}
	return *list, nil
}

// beforeCommit is how a commit is checked, whatever it asks for. What the nodes have said
// of its plan just now holds.
func (s *Server) beforeCommit(c *apitypes.Candidate) apitypes.CheckOptions {
	return apitypes.CheckOptions{Force: c.Force, Unasked: s.checked.has(questionsOf(c, s.backend.State()))}
}

// checkedFor is how long the nodes' word holds: a plan and the commit behind it ask once.
const checkedFor = 2 * time.Minute

// checked remembers the last candidate with which the nodes found nothing wrong.
type checked struct {
	mu  sync.Mutex
	key [sha256.Size]byte
	at  time.Time
}

// questionsOf tells candidates apart by all that the nodes' answers depend on.
func questionsOf(c *apitypes.Candidate, st *state.State) [sha256.Size]byte {
	text, err := json.Marshal([]any{c.Documents, c.Force, st.Config.Version})
	if err != nil {
		return [sha256.Size]byte{} // texts and numbers can always be written
	}
	return sha256.Sum256(text)
}

func (k *checked) has(key [sha256.Size]byte) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return key == k.key && time.Since(k.at) < checkedFor
}

func (k *checked) put(key [sha256.Size]byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.key, k.at = key, time.Now()
}
