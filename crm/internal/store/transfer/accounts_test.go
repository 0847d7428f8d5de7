package transfer

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

func withAccounts(hash string) *store {
	s := filled(1, 1)
	for _, action := range []auth.Action{auth.AddUser, auth.AddRole, auth.GrantRole, auth.GrantPermission, auth.Enable} {
		s.do(kv.Op{Auth: &auth.Change{Action: action, User: "root", Role: "root", Hash: []byte(hash), Permission: auth.Permission{Mode: auth.Write, Key: []byte("k")}, Secret: "signing key"}})
	}
	return s
}

func TestAccountsAreCopiedWithoutTheSigningKey(t *testing.T) {
	from, restored, imported := withAccounts("new"), withAccounts("old"), &store{Store: kv.New()}
	restored.do(kv.Op{Auth: &auth.Change{Action: auth.AddUser, User: "later"}})
	dump, snapshot := dumped(t, from), snapshotOf(from)
	if err := errors.Join(restore(t.Context(), dump, restored, func(int) {}), importSnapshot(t, snapshot, imported), importSnapshot(t, snapshot, imported)); err != nil {
		t.Fatal(err)
	}
	for _, to := range []*store{restored, imported} {
		if diff := cmp.Diff(from.Auth().Accounts, to.Auth().Accounts, cmpopts.IgnoreFields(auth.User{}, "Since")); diff != "" || to.Auth().Secret == "" {
			t.Errorf("secret %q\n%s", to.Auth().Secret, diff)
		}
	}
	if bytes.Contains(append(dump, snapshot...), []byte(from.Auth().Secret)) {
		t.Error("the signing key was exported")
	}
}

func TestAccountsAreNotChangedByAccident(t *testing.T) {
	from, to := withAccounts("new"), withAccounts("old")
	before, revision, snapshot := to.Auth(), to.Revision, snapshotOf(from)
	if err := importSnapshot(t, snapshot, to); status.Code(err) != codes.AlreadyExists || to.Revision != revision {
		t.Errorf("a conflicting user: %v", err)
	}
	if err := restore(t.Context(), bytes.Replace(dumped(t, from), []byte(`"enabled":true,`), nil, 1), to, func(int) {}); !errors.Is(err, ErrDamaged) {
		t.Errorf("a damaged dump: %v", err)
	}
	if err := restore(t.Context(), dumped(t, filled(1, 1)), to, func(int) {}); err != nil || to.Auth() != before {
		t.Errorf("a dump without accounts leaves %v: %v", to.Auth(), err)
	}
	inUse := &store{Store: kv.New()}
	inUse.do(kv.Op{Grant: &kv.Session{ID: 1, TTL: 60}})
	if err := importSnapshot(t, snapshot, inUse); status.Code(err) != codes.AlreadyExists || inUse.Auth().Enabled {
		t.Errorf("an import that locks clients out: %v", err)
	}
	part, err := ReadSnapshot(bytes.NewReader(snapshot), int64(len(snapshot)), "k", time.UnixMilli(1e12))
	if err != nil || part.Accounts != nil || part.Omitted.of(Users).Count != 1 {
		t.Errorf("the import of a prefix has %v: %v", part, err)
	}
}
