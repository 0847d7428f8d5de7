package state

import (
	"regexp"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Secret names the present value of a secret. The value itself passes only from node to node.
type Secret struct {
	ID string `json:"id,omitempty"` // random; "" once it is deleted, so that nodes which return delete it too
	By string `json:"by,omitempty"`
	At int64  `json:"at,omitempty"`
}

// SetSecret makes a value current that the nodes have been given, or with the ID "" deletes the secret.
type SetSecret struct {
	Name string `json:"name"`
	ID   string `json:"id,omitempty"`
}

// MaxSecrets limits the secrets that the cluster carries, with the deleted ones.
const MaxSecrets = 1000

var secretName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

// ReplacedSecret is an earlier value that the nodes keep for a rollback.
type ReplacedSecret struct {
	Name     string `json:"name"`
	ID       string `json:"id"`
	Version  int64  `json:"version"`             // the last configuration version that used the value
	ByCommit bool   `json:"by-commit,omitempty"` // replaced by the commit of the next version
}

func (t *transition) setSecret(c *SetSecret) *Refusal {
	if refused := t.replaceSecret(c.Name, c.ID, false); refused != nil {
		return refused
	}
	t.prepareRollout(t.s.Config.Policy, t.s.Deliveries.Files, map[string]string{c.Name: c.ID})
	return nil
}

func (t *transition) replaceSecret(name, id string, byCommit bool) *Refusal {
	old, known := t.s.Deliveries.Secrets[name]
	switch {
	case len(name) > 200 || !secretName.MatchString(name):
		return refuse(Invalid, "%.80q is not a valid secret name: use letters, digits, _ - and ., and begin with a letter", name)
	case id == "" && old.ID == "":
		return refuse(NoSuch, "the cluster has no secret %s: see 'crm secret list'", name)
	case !known && len(t.s.Deliveries.Secrets) >= MaxSecrets:
		return refuse(Conflict, "a cluster keeps at most %d secret names: reuse an existing name", MaxSecrets)
	}
	d := &t.s.Deliveries
	d.Index, d.Secrets = t.s.Index, clone(d.Secrets)
	d.Secrets[name] = Secret{ID: id, By: t.c.By, At: t.c.clusterTime()}
	if id == "" {
		d.Replaced = lists.Filter(d.Replaced, func(r ReplacedSecret) bool { return r.Name != name })
		t.audit(AuditRecord{}, "deleted the secret %s", name)
	} else {
		t.keepForRollback(ReplacedSecret{name, old.ID, t.s.Config.Version, byCommit})
		t.audit(AuditRecord{}, "set the secret %s", name)
	}
	return nil
}

// keepForRollback remembers a value that a commit replaces, or with which a version's files were first installed.
func (t *transition) keepForRollback(old ReplacedSecret) {
	d := &t.s.Deliveries
	if old.ByCommit {
		old.Version--
	} else if !slices.ContainsFunc(d.Files, func(f File) bool { return slices.Contains(f.Secrets, old.Name) }) ||
		slices.ContainsFunc(d.Replaced, func(r ReplacedSecret) bool { return r.Name == old.Name && r.Version == old.Version }) {
		return
	}
	if t.c.Log >= RolloutFormat && old.ID != "" {
		d.Replaced = append(slices.Clip(d.Replaced), old)
	}
}
