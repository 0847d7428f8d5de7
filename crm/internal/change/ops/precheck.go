package ops

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/accounts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filecheck"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobcheck"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbcheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	fenceagent "github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/policy"
)

// reading is how a candidate is read: as one that this cluster is to act on. A backup
// opens with whatever an earlier version took.
func (s *Service) reading(c *candidate) config.Options {
	return config.Options{
		Agents: clusterAgents{s.Catalog, s}, KnownNodes: backend.KnownNodes(s.Backend), NodeAddresses: s.Backend.Cluster().Addresses(), ClusterNames: s.clusterNames(), ToRun: !c.restored, InForce: s.Backend.State().Config.Policy, Force: c.Force,
		RolesInForce: func() []config.ACLRole { return s.decodeInForce().Roles },
	}
}

// clusterBlock begins the block that names the cluster.
var clusterBlock = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^[ \t]*cluster[ \t]+"?([^"\s{]+)`) })

// clusterNames are what the cluster is called: by itself, and by the text in force.
func (s *Service) clusterNames() []string {
	names := []string{s.Backend.Cluster().Name}
	for _, doc := range s.Backend.State().Config.Documents {
		for _, found := range clusterBlock().FindAllSubmatch([]byte(doc.Text), -1) {
			names = append(names, string(found[1]))
		}
	}
	return names
}

// precheck has every node that may run them look at the resources that a candidate brings or
// changes. What cannot run refuses the candidate; a silent node does not.
func (s *Service) precheck(ctx context.Context, c *candidate, set config.Set, dec *config.Decoded) config.Diagnostics {
	if c.Unasked {
		return nil
	}
	st := s.Backend.State()
	before, jobs, alerts := st.Config.Policy, st.Jobs, func() []config.Alert { return Alerts(st) }
	if c.All {
		before, jobs, alerts = &policy.Config{}, jobstate.Book{}, func() []config.Alert { return nil }
	}
	round := precheck.Changes(st, time.Now(), before, dec.Policy)
	lbcheck.AskForChange(round, before, s.Backend.Cluster().Addresses())
	round.Compare(config.Disks(before, s.Catalog), config.Disks(dec.Policy, s.Catalog))
	round.AskForAlerts(alerts, dec.Alerts)
	jobcheck.AskForJobs(round, jobs, dec.Jobs, dec.Files)
	round.AskForWatchdog(dec.Cluster.Watchdog)
	round.AskForDaemonPorts(dec.Cluster, s.Backend.Cluster().Addresses())
	filecheck.AskForFiles(round, st.FileSpecs(), dec.Files, s.Backend.Cluster().Addresses(), c.Secrets, s.Backend.Cluster().Format)
	round.Suppose(s.toMakeUp(c, dec), c.Secrets)
	var silent map[string]string
	s.settle(ctx, &inquiry.Answers{}, func(a *inquiry.Answers) { silent = a.Put(round, inquiry.LongLimit) })
	findings := round.Findings(silent)
	if len(findings) > 0 { // an agent, a script or a server may repeat a sensitive value
		hidden := append(config.SensitiveIn(set).All(), config.SensitiveIn(apitypes.SetOf(st.Config.Documents)).All()...)
		for _, value := range c.Secrets {
			hidden = append(hidden, string(value))
		}
		for i, f := range findings {
			findings[i].Text = fenceagent.Hide(hidden, f.Text)
		}
	}
	if joining := s.Backend.Cluster().Joining(st); len(joining) > 0 && len(round.Questions) > 0 {
		findings = append(findings, precheck.NotAsked("not checked, because the node has not joined yet: 'crm status' shows when it is online", joining...))
	}
	found := precheck.Diagnostics(set, dec, findings, precheck.Strictness{Force: c.Force, Lenient: c.restored || c.All})
	if !found.HasErrors() {
		s.checked.put(questionsOf(c, st))
	}
	return found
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
func questionsOf(c *candidate, st *state.State) [sha256.Size]byte {
	text, err := json.Marshal([]any{c.Documents, c.Force, st.Config.Version, c.Secrets, st.Deliveries.Secrets})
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

// accountsLimit is how long a plan waits for the lookups of all its accounts.
const accountsLimit = 3 * time.Second

// unknownAccounts warns of new acl_user and acl_group blocks whose names this node does not know.
// A misspelt one grants nothing, and nobody learns of it before the colleague is refused.
func (s *Service) unknownAccounts(ctx context.Context, set config.Set, dec *config.Decoded) config.Diagnostics {
	if len(dec.Users) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, accountsLimit)
	defer cancel()
	inForce := s.decodeInForce().Users
	var out config.Diagnostics
	for _, u := range dec.Users {
		if slices.ContainsFunc(inForce, func(o config.ACLSubject) bool {
			return o.Name == u.Name && o.Account == u.Account && o.Group == u.Group
		}) {
			continue
		}
		kind, database, name := "user", "passwd", u.Name
		if u.Group {
			kind, database = "group", "group"
		}
		if u.Account != "" {
			name = u.Account
		}
		if accounts.Missing(ctx, database, name) {
			out = append(out, config.Diagnostic{
				Code: UnknownAccount, Level: finding.Warn, Object: name, Severity: config.Warning, Title: "Unknown " + kind, File: u.Pos.File, Start: config.Point{Line: u.Pos.Line},
				Text: fmt.Sprintf("%s has no %s %q, so this block grants nothing there; check the spelling", s.Backend.Self(), kind, name),
			})
		}
	}
	return config.Locate(set, out)
}

// describeLimit is how long other nodes have to describe an agent.
const describeLimit = 3 * time.Second

// clusterAgents are the agents of this node and, where it lacks one, those of the others:
// not every node has the programs of every service.
type clusterAgents struct {
	*backend.Catalog
	s *Service
}

// Lookup describes a resource agent.
func (c clusterAgents) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	meta, err := c.Catalog.Lookup(spec)
	if err == config.ErrUnknownAgent && spec.Class != agents.BuiltIn {
		return c.s.askForAgent(spec.String())
	}
	return meta, err
}

// FenceMetadata describes a fence agent.
func (c clusterAgents) FenceMetadata(agent string) (*agents.Metadata, error) {
	meta, err := c.Catalog.FenceMetadata(agent)
	if err == config.ErrUnknownAgent {
		return c.s.askForAgent("stonith:" + agent)
	}
	return meta, err
}

// askForAgent asks all other nodes that are up for an agent, and takes the first answer.
func (s *Service) askForAgent(agent string) (*agents.Metadata, error) {
	ctx, cancel := context.WithTimeout(context.Background(), describeLimit)
	defer cancel()
	found := make(chan *agents.Metadata, 1)
	var asked sync.WaitGroup
	for _, m := range s.Backend.Cluster().Members {
		if m.Name == s.Backend.Self() || m.Witness || m.State != "up" {
			continue
		}
		asked.Go(func() {
			if meta, err := s.Backend.Describe(ctx, m.Name, agent); err == nil {
				select {
				case found <- meta:
					cancel()
				default: // another one was faster
				}
			}
		})
	}
	asked.Wait()
	select {
	case meta := <-found:
		return meta, nil
	default:
		return nil, config.ErrUnknownAgent
	}
}
