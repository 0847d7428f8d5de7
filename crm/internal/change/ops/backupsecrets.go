package ops

import (
	"bytes"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// secretNames lists the secrets that the cluster distributes or the configuration uses.
func (r *Request) secretNames(st *state.State) []string {
	names := usedSecrets(r.decodeInForce())
	for name, s := range st.Deliveries.Secrets {
		if s.ID != "" {
			names = append(names, name)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// BackupWithSecrets is [Request.Backup] with the values of the secrets.
func (r *Request) BackupWithSecrets() (*apitypes.Backup, error) {
	st := r.Backend.State()
	b, err := r.backupOf(st)
	if err != nil {
		return nil, err
	}
	b.Secrets = map[string][]byte{}
	for _, name := range b.OmittedSecrets {
		if id := st.Deliveries.Secrets[name].ID; id != "" {
			if b.Secrets[name] = r.fetchValue(st, id); b.Secrets[name] == nil {
				return nil, apitypes.Errorf(apitypes.Unavailable, "no online node has the value of the secret %s: see 'crm secret list'", name)
			}
		} else if value, err := secretValue(r.commonValue(st, name)); err == nil {
			b.Secrets[name] = value
		}
	}
	b.OmittedSecrets = slices.DeleteFunc(b.OmittedSecrets, func(name string) bool { return b.Secrets[name] != nil })
	r.Log.Info("exported the secrets for a backup", "author", r.By, "count", len(b.Secrets))
	return b, nil
}

// commonValue returns a manually installed secret only if all nodes report the same value, because a restore
// distributes that value to all nodes.
func (r *Request) commonValue(st *state.State, name string) (value []byte) {
	for i, d := range r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryReveal, Name: name}) {
		if d.Err != nil || i > 0 && !bytes.Equal(value, d.Value) {
			return nil
		}
		value = d.Value
	}
	return value
}
