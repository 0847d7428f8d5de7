package fleetservice

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	// deliverEvery is how often the files are compared when nothing changes.
	deliverEvery = time.Minute
	// reportWithin is how long starts on this node wait for its files. Then it reports what it has not come to.
	reportWithin = 15 * time.Second
	// fetchLimit is how long other members have to give the value of a secret.
	fetchLimit = 3 * time.Second
)

// look asks for a pass now.
type look struct {
	repair string
	answer chan apitypes.DeliveryAnswer // one value
}

// Files keeps this node's managed files and secrets up to date.
type Files struct {
	local.Node
	Disk        delivery.Node
	secret      func(name string) (string, error)
	cluster     func() api.Cluster
	peer        local.PeerFunc
	proposeOnce local.ProposeFunc

	looks chan look
}

// NewFiles returns the file service of a node.
func NewFiles(n local.Node, disk delivery.Node, secret func(name string) (string, error), cluster func() api.Cluster, peer local.PeerFunc, propose local.ProposeFunc) *Files {
	return &Files{Node: n, Disk: disk, secret: secret, cluster: cluster, peer: peer, proposeOnce: propose, looks: make(chan look)}
}

func (s *Files) deliveryOrder(st *state.State) delivery.Order {
	if st.Nodes[s.Name] == nil {
		return delivery.Order{}
	}
	c := s.cluster()
	return delivery.Order{
		Order: st.FileOrder(s.Name, time.Now(), c.Format), Index: st.FilesIndex(s.Name),
		Secrets: st.Deliveries.Secrets, Replaced: st.Deliveries.Replaced, Facts: st.FileFacts(c.Addresses())[s.Name],
	}
}

// Run makes a pass over files and secrets when they change, when asked, and each minute, and reports to the log.
// One pass runs at a time, and the loop never waits for it: a command or a disk may hang.
func (s *Files) Run(ctx context.Context) {
	var (
		order          delivery.Order
		seen           [4]uint64 // what the order was made of
		pass           *delivery.Pass
		ended          <-chan struct{}  // while the pass runs
		report         <-chan time.Time // while a report is owed
		due            bool
		asking, served []look
	)
	tick := time.NewTicker(deliverEvery)
	defer tick.Stop()
	for {
		changed, st := s.Machine.Changed(), s.Machine.State()
		// Before this daemon has joined, the state may be old, and would bring old files back.
		if me := st.Nodes[s.Name]; st.Deliveries.Index > 0 && me != nil && me.Incarnation == s.View().Incarnation {
			if now := [4]uint64{st.Deliveries.Index, st.Changed["config"], st.Changed["nodes"], s.View().AddressRevision}; now != seen {
				next := s.deliveryOrder(st)
				lacks := len(me.Receipt.Faults.Of(fault.SecretNotCarried)) > 0 // a node that has the value may have returned
				differs := next.Index != order.Index || !reflect.DeepEqual(next.Facts, order.Facts) || !reflect.DeepEqual(next.Specs(), order.Specs())
				due, order, seen = due || lacks || differs, next, now
			}
			if due = due || len(asking) > 0; due && report == nil {
				report = time.After(reportWithin)
			}
			if due && ended == nil {
				order = s.deliveryOrder(st) // the permits depend on the operations in progress
				pass = &delivery.Pass{Node: s.Disk, Order: order, Fetch: s.fetchSecret}
				pass.Repair = lists.Map(asking, func(l look) string { return l.repair })
				ended, due, served, asking = pass.Start(ctx), false, asking, nil
			}
		}
		reported := order
		select {
		case <-ctx.Done():
			return
		case <-changed:
			continue
		case <-tick.C:
			due = true
			continue
		case l := <-s.looks:
			asking = append(asking, l)
			continue
		case <-report:
			served, asking = append(served, asking...), nil
		case <-ended:
			ended, reported = nil, pass.Order
		}
		receipt := pass.Receipt(reported)
		receipt.Unfinished = ended != nil
		if report = nil; s.reportDelivery(ctx, receipt) != nil {
			report = time.After(time.Second)
		}
		for _, l := range served {
			l.answer <- apitypes.DeliveryAnswer{Faults: slices.Concat(receipt.Faults, waitingFaults(st, receipt.Waiting)), Unfinished: receipt.Unfinished}
		}
		served = nil
	}
}

// waitingFaults describes the files that wait for a rollout.
func waitingFaults(st *state.State, paths []string) (out fault.List) {
	for _, f := range st.Deliveries.Files {
		if slices.Contains(paths, f.Path) && f.Rejected != "" {
			out = append(out, fault.Fault{Code: fault.FileNotPlaced, Object: f.Path, Text: "the rollout stopped: " + f.Rejected})
		} else if slices.Contains(paths, f.Path) {
			out = append(out, fault.Fault{Code: apitypes.CopyWaiting, Object: f.Path, Text: "the rollout has not reached this node"})
		}
	}
	return out
}

func (s *Files) reportDelivery(ctx context.Context, receipt state.Receipt) error {
	view := s.View()
	if receipt.Boot = view.Boot; s.cluster().Format < state.RolloutFormat {
		receipt.Unusable, receipt.Unfinished = nil, false // the log would drop them, and the receipts would always differ
	}
	me := s.Machine.State().Nodes[s.Name]
	switch {
	case me == nil || me.Receipt.Index > receipt.Index || reflect.DeepEqual(me.Receipt, receipt):
		return nil
	case !view.Quorum:
		return errors.New("there is no quorum")
	}
	return s.proposeOnce(ctx, state.Command{Delivered: &state.Delivered{Node: s.Name, Incarnation: view.Incarnation, Receipt: receipt}})
}

// fetchSecret asks all other members for a value, and takes the first answer. A new daemon may not know yet who is up.
func (s *Files) fetchSecret(ctx context.Context, id string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchLimit)
	defer cancel()
	others := lists.Filter(s.cluster().Members, func(m apitypes.Member) bool { return m.Name != s.Name && !m.Witness })
	answers := make(chan *apitypes.DeliveryAnswer, len(others))
	for _, m := range others {
		go func() {
			a, _ := s.Deliver(ctx, m.Name, apitypes.DeliveryRequest{Verb: apitypes.DeliveryFetch, Name: id}) // another one may have it
			answers <- a
		}()
	}
	for range others {
		if a := <-answers; a != nil {
			return a.Value, nil
		}
	}
	return nil, errors.New("no online node has the secret's value")
}

// Deliver asks a member about its files and secrets.
func (s *Files) Deliver(ctx context.Context, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	if node != s.Name {
		return local.Ask(s.peer, node, func(c *api.Client) (*apitypes.DeliveryAnswer, error) { return c.Deliver(ctx, req) })
	}
	for changed := s.Machine.Changed(); s.Machine.State().Index < req.Index; changed = s.Machine.Changed() {
		if err := notify.Wait(ctx, changed); err != nil {
			return nil, err
		}
	}
	a := &apitypes.DeliveryAnswer{}
	if err := s.answerDelivery(ctx, req, a); err != nil {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%v", err)
	}
	return a, nil
}

func (s *Files) answerDelivery(ctx context.Context, req apitypes.DeliveryRequest, a *apitypes.DeliveryAnswer) (err error) {
	here, st := s.Disk, s.Machine.State()
	switch req.Verb {
	case apitypes.DeliveryOffer:
		return here.Offer(req.Name, req.Value)
	case apitypes.DeliveryFetch:
		a.Value, err = here.Value(req.Name)
	case apitypes.DeliveryReveal:
		value, _ := s.secret(req.Name) // none is an answer too
		a.Value = []byte(value)
	case apitypes.DeliveryCompare:
		order := s.deliveryOrder(st)
		i := slices.IndexFunc(order.Files, func(f file.Wanted) bool { return f.Path == req.Name })
		if i < 0 {
			return errors.New("that file is not deployed to this node")
		}
		a.Difference, a.Value, err = here.Compare(ctx, order.Files[i].Spec, order.Facts)
	case apitypes.DeliveryLook:
		if st.Deliveries.Index > 0 {
			err = s.lookNow(ctx, req.Name, a)
		}
		a.Secrets = here.Holdings(st.Deliveries.Secrets)
	default:
		return errors.New("unknown request type")
	}
	return err
}

func (s *Files) lookNow(ctx context.Context, repair string, a *apitypes.DeliveryAnswer) error {
	l := look{repair, make(chan apitypes.DeliveryAnswer, 1)}
	for ask := s.looks; ; ask = nil {
		select {
		case ask <- l:
		case *a = <-l.answer:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
