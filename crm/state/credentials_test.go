package state

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/policy"
)

func applied(t rapid.TB, s *State, c Command) *State {
	t.Helper()
	data, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	next, out := Apply(s, Entry{Index: s.Index + 1, Term: 1, Data: data})
	if out.Refused != nil {
		t.Fatal(out.Refused)
	}
	return next
}

func TestARevocationHoldsAgainstRenewalAndRestore(t *testing.T) {
	alice, bob := Certificate{Key: "a", Name: "alice", Expires: 100}, Certificate{Key: "b", Name: "bob", Expires: 100}
	s := applied(t, applied(t, New(), Command{At: 1, AddCertificate: &alice}), Command{At: 2, AddCertificate: &bob})
	before := s.Saved()
	s = applied(t, s, Command{At: 3, RevokeCertificates: &RevokeCertificates{Keys: []string{"a"}}})
	if r := Rehearse(s, Command{At: 4, AddCertificate: &alice}); r == nil {
		t.Error("a revoked key got a new certificate")
	}
	restore := func(saved, into *State) *State {
		return applied(t, into, Command{At: 5, RestoreBackup: NewRestoreBackup(saved, SetConfig{Base: into.Config.Version, Policy: &policy.Config{}}, "a backup")})
	}
	for name, got := range map[string]*State{
		"an older backup":               restore(before, s),
		"into a new cluster":            restore(s.Saved(), New()),
		"a newer backup after an older": restore(s.Saved(), restore(before, New())),
	} {
		if c := got.Certificates; c["a"].Revoked == 0 || c["b"].Name != "bob" || c["b"].Revoked != 0 {
			t.Errorf("%s: %+v", name, c)
		}
	}
	if _, err := (&Command{RestoreBackup: NewRestoreBackup(before, SetConfig{}, "")}).EncodeFor(7); err == nil {
		t.Error("certificates were restored into a log that older members read")
	}
}

func TestExpiredCertificatesMakeRoom(t *testing.T) {
	s := New()
	s.Certificates = map[string]Certificate{}
	for i := range MaxCertificates {
		s.Certificates[fmt.Sprint(i)] = Certificate{Key: fmt.Sprint(i), Name: "x", Expires: 100}
	}
	more := &Certificate{Key: "more", Name: "x", Expires: 300}
	if r := Rehearse(s, Command{At: 99, AddCertificate: more}); r == nil || r.Kind != Conflict {
		t.Errorf("over the limit: %v", r)
	}
	if after := applied(t, s, Command{At: 101, AddCertificate: more}); len(after.Certificates) != 1 {
		t.Errorf("%d certificates are kept", len(after.Certificates))
	}
}

// The list of sign-outs is shortened in several ways. It is compared with a flag for each session.
func TestNoSignOutIsForgotten(t *testing.T) {
	type session struct {
		who, id string
		index   uint64
		ended   bool
	}
	rapid.Check(t, func(t *rapid.T) {
		s := New()
		s.Term = 1
		var all []*session
		for i := range rapid.IntRange(1, 120).Draw(t, "steps") {
			who := rapid.SampledFrom([]string{"alice", "alice", "alice", "bob"}).Draw(t, "who")
			all = append(all, &session{who: who, id: fmt.Sprint(i), index: s.Index})
			end := EndSessions{Who: who, Session: fmt.Sprint(i)}
			switch rapid.IntRange(0, 60).Draw(t, "kind") {
			case 58:
				end = EndSessions{}
			case 59:
				end.Session = ""
			case 1, 2, 3, 4, 5, 6:
				if s.SignedOut(who, end.Session, s.Term, s.Index) {
					t.Fatal("a new session is ended already")
				}
				continue
			}
			s = applied(t, s, Command{EndSessions: &end})
			for _, o := range all {
				o.ended = o.ended || end.Who == "" || end.Who == o.who && (end.Session == "" || end.Session == o.id)
				if got := s.SignedOut(o.who, o.id, 1, o.index); got != o.ended && (o.ended || o.who != who) {
					t.Fatalf("after %+v: %+v is signed out: %v", end, o, got)
				} else {
					o.ended = got // too many single sign-outs end all sessions of their person
				}
			}
			if len(s.SignOuts) > 2*(maxSignOutsOf+1)+1 {
				t.Fatalf("%d sign-outs are kept", len(s.SignOuts))
			}
		}
	})
}
