package ops

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// SecretInUse refuses to delete a secret, or to replace it by a random value.
const SecretInUse finding.Code = "secret-in-use"

// Secrets lists those that the cluster carries, that a node has a file of, or that the configuration names.
func (r *Request) Secrets() ([]apitypes.Secret, error) {
	st, _ := backend.Fresh(r.Ctx, r.Backend)
	answers := r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryLook})
	used := usedSecrets(r.decodeInForce())
	names := slices.Clone(used)
	for _, d := range answers {
		names = slices.AppendSeq(names, maps.Keys(d.Secrets))
	}
	out := []apitypes.Secret{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		s := apitypes.Secret{Name: name, Used: slices.Contains(used, name)}
		if carried := st.Deliveries.Secrets[name]; carried.ID != "" {
			s.Carried, s.By, s.At = true, carried.By, lookup.Time(carried.At)
		}
		s.Nodes = lists.Map(answers, func(d Delivered) apitypes.Copy {
			c := d.CopyOf(name)
			if d.Err == nil {
				c.State = cmp.Or(d.Secrets[name], apitypes.CopyMissing)
			}
			return c
		})
		out = append(out, s)
	}
	return out, nil
}

// secretReference finds a secret in the JSON of a decoded configuration, also among the arguments of a check.
var secretReference = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`["=]secret:([A-Za-z_][\w.-]*)(?:["\\ ])`) })

func usedSecrets(dec *config.Decoded) (names []string) {
	text, _ := json.Marshal(dec) // it is plain data
	for _, found := range secretReference().FindAllSubmatch(text, -1) {
		names = append(names, string(found[1]))
	}
	for _, f := range dec.Files {
		names = append(names, f.Secrets...)
	}
	if site := dec.Cluster.Site; site != nil {
		names = append(names, site.Certificate)
	}
	return names
}

// SetSecret carries a value to all nodes, or deletes a secret. It answers when the members have done that.
func (r *Request) SetSecret(name string, req apitypes.SecretRequest) (*apitypes.Change, error) {
	value, invalid := secretValue(req.Value)
	switch {
	case req.Delete && !req.Force && slices.Contains(usedSecrets(r.decodeInForce()), name):
		return nil, apitypes.Refuse(apitypes.Unsafe, finding.New(SecretInUse, finding.NeedsForce, "the configuration uses the secret %s: remove it from the configuration first", name))
	case req.Generate && !req.Force && r.Backend.State().Deliveries.Secrets[name].ID != "" && slices.Contains(usedSecrets(r.decodeInForce()), name):
		return nil, apitypes.Refuse(apitypes.Unsafe, finding.New(SecretInUse, finding.NeedsForce, "the configuration uses the secret %s: generating a new value would discard the value that its services expect", name))
	case req.Delete:
		return r.carrySecret(name, nil, "deleted the secret "+name)
	case req.Generate:
		value = []byte(rand.Text())
	case invalid != nil:
		return nil, invalid
	}
	if err := r.checkSecret(name, value); err != nil {
		return nil, err
	}
	return r.carrySecret(name, value, "set the secret "+name)
}

// carrySecret offers a value to the members, and then makes it current. Without one it deletes the secret.
//
// Invariant: the log names a value only when every member has it on disk.
func (r *Request) carrySecret(name string, value []byte, text string) (*apitypes.Change, error) {
	cmd := state.Command{SetSecret: &state.SetSecret{Name: name}}
	if value != nil {
		cmd.SetSecret.ID = rand.Text()
	}
	if refused := cmp.Or(cmd.TooNew(r.Backend.Cluster().Format), state.Rehearse(r.Backend.State(), cmd)); refused != nil {
		return nil, apitypes.FromRefusal(refused)
	}
	return r.Submit(Change{
		Intent: guard.Intent{Verb: guard.Record}, Commands: []state.Command{cmd}, Text: text,
		Carry: func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
			if err := r.offer(cmd.SetSecret.ID, value); err != nil {
				return nil, err
			}
			answer, err := propose()
			if err != nil {
				return nil, err
			}
			st := r.Backend.State()
			for _, d := range r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryLook}) {
				if c := d.CopyOf(name); c.State != apitypes.CopyOK {
					answer.Notes = append(answer.Notes, d.Node+": "+c.Why)
				}
				for _, f := range st.Deliveries.Files {
					if c := d.CopyOf(f.Path); c.Faulty() && slices.Contains(f.Secrets, name) {
						answer.Notes = append(answer.Notes, d.Node+": "+f.Path+" is not using the new value: "+c.Why)
					}
				}
			}
			return answer, nil
		},
	})
}

func (r *Request) offer(id string, value []byte) error {
	if err := r.CatchUp(r.Ctx); err != nil || id == "" { // without a majority no node gets the value
		return err
	}
	st, holders := r.Backend.State(), 0
	for _, d := range r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryOffer, Name: id, Value: value}) {
		if d.Err == nil {
			holders++
		} else if d.Err != errAway {
			return apitypes.Errorf(apitypes.Unavailable, "%s did not accept the value, so nothing changes: %v", d.Node, d.Err)
		}
	}
	if holders == 0 {
		return apitypes.Errorf(apitypes.Unavailable, "no node is online to store the value")
	}
	return nil
}

// toMakeUp are the secrets whose blocks a configuration brings, and that the cluster does not carry yet. A restore makes up
// none: its databases know the old values.
func (s *Service) toMakeUp(c *candidate, dec *config.Decoded) (names []string) {
	for _, block := range dec.Secrets {
		if !c.restored && c.Secrets[block.Name] == nil && s.Backend.State().Deliveries.Secrets[block.Name].ID == "" &&
			!slices.ContainsFunc(s.decodeInForce().Secrets, func(o config.SecretBlock) bool { return o.Name == block.Name }) {
			names = append(names, block.Name)
		}
	}
	return names
}

// makeUp carries a random value, or the one that somebody has put on nodes already.
func (r *Request) makeUp(name string) error {
	st := r.Backend.State()
	var value []byte
	for _, d := range r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryReveal, Name: name}) {
		switch {
		case d.Err != nil && d.Err != errAway:
			return apitypes.Errorf(apitypes.Unavailable, "%s did not report whether it has the secret %s: %v", d.Node, name, d.Err)
		case len(d.Value) == 0:
		case value != nil && !bytes.Equal(value, d.Value):
			return apitypes.Errorf(apitypes.NotApplicable, "the secret %s differs between nodes: set a single value with 'crm secret set %[1]s'", name)
		default:
			value = d.Value
		}
	}
	if value == nil {
		value = []byte(rand.Text())
	}
	own := *r
	own.Ctx = context.WithValue(r.Ctx, onceKey{}, nil) // an idempotency key belongs to the commit
	_, err := own.carrySecret(name, value, "generated the secret "+name)
	return err
}
