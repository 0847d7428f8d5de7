package ops

import (
	"bytes"
	"crypto/rand"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/filecheck"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// SecretNotRolledBack warns that a rollback combines old files with a newer secret.
const SecretNotRolledBack finding.Code = "secret-not-rolled-back"

// secretValue validates a value, and removes the byte order mark and final line break that editors add.
func secretValue(raw []byte) ([]byte, error) {
	value := bytes.TrimRight(bytes.TrimPrefix(raw, []byte("\ufeff")), "\r\n")
	if len(value) == 0 || len(value) > delivery.MaxSecret || bytes.Contains(value, []byte{0}) {
		return nil, apitypes.Errorf(apitypes.BadRequest, "the value of a secret must be text of 1 to %d bytes, without NUL bytes; encode binary data, for example with base64", delivery.MaxSecret)
	}
	return value, nil
}

// checkSecret refuses a value with which a file fails its check.
func (r *Request) checkSecret(name string, value []byte) error {
	st, c, values := r.Backend.State(), r.Backend.Cluster(), map[string][]byte{name: value}
	if st.Deliveries.Secrets[name].ID == "" { // after a restore, the secrets of a file arrive one at a time
		return nil
	}
	round := precheck.Changes(st, time.Now(), st.Config.Policy, st.Config.Policy)
	filecheck.AskForFiles(round, st.FileSpecs(), lists.Map(st.Deliveries.Files, func(f state.File) config.File { return config.File{Spec: f.Spec} }), c.Addresses(), values, c.Format)
	round.Suppose(nil, values)
	var silent map[string]string
	r.settle(r.Ctx, &inquiry.Answers{}, func(a *inquiry.Answers) { silent = a.Put(round, inquiry.LongLimit) })
	for _, f := range round.Findings(silent) {
		if f.Code == fault.FileNotPlaced {
			f.Text += "; to change a secret together with files, use 'crm apply --secret'"
			return apitypes.Refuse(apitypes.Invalid, f)
		}
	}
	return nil
}

// fetchValue returns the secret value with an ID from any member, or nil.
func (r *Request) fetchValue(st *state.State, id string) []byte {
	for _, d := range r.Deliver(st, mapkeys.Sorted(st.Nodes), apitypes.DeliveryRequest{Verb: apitypes.DeliveryFetch, Name: id}) {
		if d.Err == nil {
			return d.Value
		}
	}
	return nil
}

// resolveSecrets sets a candidate's secrets to the values that its commit changes, including those of a rollback.
func (r *Request) resolveSecrets(c *candidate) (err error) {
	st, values := r.Backend.State(), map[string][]byte{}
	for name, raw := range c.Secrets {
		if values[name], err = secretValue(raw); err != nil {
			return err
		}
	}
	for _, old := range st.Deliveries.Replaced {
		if c.RollbackTo == 0 || old.Version < c.RollbackTo || values[old.Name] != nil || !old.ByCommit && !c.AllSecrets {
			continue
		}
		if values[old.Name] = r.fetchValue(st, old.ID); values[old.Name] == nil {
			return apitypes.Errorf(apitypes.Unavailable, "no online node has the previous value of the secret %s: apply the old files with --secret instead", old.Name)
		}
	}
	maps.DeleteFunc(values, func(name string, value []byte) bool {
		return bytes.Equal(value, r.fetchValue(st, st.Deliveries.Secrets[name].ID))
	})
	c.Secrets = values
	return nil
}

func newSecretIDs(c *candidate) map[string]string {
	ids := map[string]string{}
	for name := range c.Secrets {
		ids[name] = rand.Text()
	}
	return ids
}

// offerSecrets stores the new values of a commit on all members.
func (r *Request) offerSecrets(c *candidate, change *state.SetConfig) error {
	for _, name := range mapkeys.Sorted(change.Secrets) {
		if err := r.offer(change.Secrets[name], c.Secrets[name]); err != nil {
			return err
		}
	}
	return nil
}

func secretChanges(c *candidate) []config.Change {
	return lists.Map(mapkeys.Sorted(c.Secrets), func(name string) config.Change { return config.Change{Sign: config.Changed, Kind: "secret", ID: name} })
}

// secretsNotRolledBack warns of separately set secrets in the file sets that a rollback changes. They are not restored
// by default, because a database or another system may already require the new value.
func secretsNotRolledBack(c *candidate, to *state.State) (out config.Diagnostics) {
	for _, old := range to.Deliveries.Replaced {
		if c.RollbackTo == 0 || c.AllSecrets || old.ByCommit || old.Version < c.RollbackTo || slices.ContainsFunc(out, func(d config.Diagnostic) bool { return d.Object == old.Name }) {
			continue
		}
		if slices.ContainsFunc(to.Deliveries.Files, func(f state.File) bool { return f.Changed == to.Index && slices.Contains(f.Secrets, old.Name) }) {
			f := finding.New(SecretNotRolledBack, finding.Warn, "the secret %s was set after version %d and keeps its new value; to restore the old value too, run 'crm rollback %[2]d --secrets'", old.Name, c.RollbackTo)
			f.Object = old.Name
			out = append(out, config.Diagnose("Secret not rolled back", f))
		}
	}
	return out
}
