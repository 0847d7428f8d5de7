package daemon

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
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
	answer chan fault.List // one value
}

func (c Config) delivery(node string) delivery.Node {
	return delivery.Node{Name: node, StateDir: c.StateDir, Secret: c.secret}
}

func (d *Daemon) deliveryOrder(s *state.State) delivery.Order {
	gets := s.GetsFile(time.Now())
	return delivery.Order{
		Index: s.Deliveries.Index, Secrets: s.Deliveries.Secrets, Facts: s.FileFacts(d.Cluster().Addresses())[d.name],
		Files: lists.Filter(s.FileSpecs(), func(f file.Spec) bool { return gets(f, d.name) }),
	}
}

// runDeliveries makes a pass over files and secrets when they change, when asked, and each minute, and reports to the log.
// One pass runs at a time, and the loop never waits for it: a command or a disk may hang.
func (d *Daemon) runDeliveries(ctx context.Context) {
	var (
		order          delivery.Order
		seen           [3]uint64 // what the order was made of
		pass           *delivery.Pass
		ended          <-chan struct{}  // while the pass runs
		report         <-chan time.Time // while a report is owed
		due            bool
		asking, served []look
	)
	tick := time.NewTicker(deliverEvery)
	defer tick.Stop()
	for {
		changed, s := d.machine.changes.wait(), d.machine.State()
		// Before this daemon has joined, the state may be old, and would bring old files back.
		if me := s.Nodes[d.name]; s.Deliveries.Index > 0 && me != nil && me.Incarnation == d.member.View().Incarnation {
			if now := [3]uint64{s.Deliveries.Index, s.Changed["config"], s.Changed["nodes"]}; now != seen {
				next := d.deliveryOrder(s)
				lacks := len(me.Receipt.Faults.Of(fault.SecretNotCarried)) > 0 // a node that has the value may have returned
				due, order, seen = due || lacks || !reflect.DeepEqual(next, order), next, now
			}
			if due = due || len(asking) > 0; due && report == nil {
				report = time.After(reportWithin)
			}
			if due && ended == nil {
				pass = &delivery.Pass{Node: d.cfg.delivery(d.name), Order: order, Fetch: d.fetchSecret}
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
		case l := <-d.looks:
			asking = append(asking, l)
			continue
		case <-report:
			served, asking = append(served, asking...), nil
		case <-ended:
			ended, reported = nil, pass.Order
		}
		faults := pass.Faults(reported.Files)
		if report = nil; d.reportDelivery(ctx, reported.Index, faults) != nil {
			report = time.After(time.Second)
		}
		for _, l := range served {
			l.answer <- faults
		}
		served = nil
	}
}

func (d *Daemon) reportDelivery(ctx context.Context, index uint64, faults fault.List) error {
	view := d.member.View()
	receipt := state.Receipt{Index: index, Boot: view.Boot, Faults: faults}
	me := d.machine.State().Nodes[d.name]
	switch {
	case me == nil || me.Receipt.Index > index || me.Receipt.Index == index && me.Receipt.Boot == view.Boot && slices.Equal(me.Receipt.Faults, faults):
		return nil
	case !view.Quorum:
		return errors.New("there is no majority")
	}
	return d.proposeOnce(ctx, state.Command{Delivered: &state.Delivered{Node: d.name, Incarnation: view.Incarnation, Receipt: receipt}})
}

// fetchSecret asks all other members for a value, and takes the first answer. A new daemon may not know yet who is up.
func (d *Daemon) fetchSecret(ctx context.Context, id string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchLimit)
	defer cancel()
	others := lists.Filter(d.Cluster().Members, func(m apitypes.Member) bool { return m.Name != d.name && !m.Witness })
	answers := make(chan *apitypes.DeliveryAnswer, len(others))
	for _, m := range others {
		go func() {
			a, _ := d.Deliver(ctx, m.Name, apitypes.DeliveryRequest{Verb: apitypes.DeliveryFetch, Name: id}) // another one may have it
			answers <- a
		}()
	}
	for range others {
		if a := <-answers; a != nil {
			return a.Value, nil
		}
	}
	return nil, errors.New("no node that is up has its value")
}

// Deliver asks a member about its files and secrets.
func (d *Daemon) Deliver(ctx context.Context, node string, req apitypes.DeliveryRequest) (*apitypes.DeliveryAnswer, error) {
	if node != d.name {
		client, err := d.peer(node)
		if err != nil {
			return nil, err
		}
		defer client.Close()
		return client.Deliver(ctx, req)
	}
	for changed := d.machine.changes.wait(); d.machine.State().Index < req.Index; changed = d.machine.changes.wait() {
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	a := &apitypes.DeliveryAnswer{}
	if err := d.answerDelivery(ctx, req, a); err != nil {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%v", err)
	}
	return a, nil
}

func (d *Daemon) answerDelivery(ctx context.Context, req apitypes.DeliveryRequest, a *apitypes.DeliveryAnswer) (err error) {
	here, s := d.cfg.delivery(d.name), d.machine.State()
	switch req.Verb {
	case apitypes.DeliveryOffer:
		return here.Offer(req.Name, req.Value)
	case apitypes.DeliveryFetch:
		a.Value, err = here.Value(req.Name)
	case apitypes.DeliveryReveal:
		value, _ := d.secret(req.Name) // none is an answer too
		a.Value = []byte(value)
	case apitypes.DeliveryCompare:
		order := d.deliveryOrder(s)
		i := slices.IndexFunc(order.Files, func(f file.Spec) bool { return f.Path == req.Name })
		if i < 0 {
			return errors.New("this node does not get that file")
		}
		a.Difference, a.Value, err = here.Compare(ctx, order.Files[i], order.Facts)
	case apitypes.DeliveryLook:
		if s.Deliveries.Index > 0 {
			a.Faults, err = d.lookNow(ctx, req.Name)
		}
		a.Secrets = here.Holdings(s.Deliveries.Secrets)
	default:
		return errors.New("there is no such verb")
	}
	return err
}

func (d *Daemon) lookNow(ctx context.Context, repair string) (fault.List, error) {
	l := look{repair, make(chan fault.List, 1)}
	for ask := d.looks; ; ask = nil {
		select {
		case ask <- l:
		case faults := <-l.answer:
			return faults, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}
