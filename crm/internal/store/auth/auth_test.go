package auth

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func after(t *testing.T, s *State, changes ...Change) *State {
	t.Helper()
	for _, c := range changes {
		var err error
		if s, err = s.Apply(&c); err != nil {
			t.Fatalf("%v: %v", c, err)
		}
	}
	return s
}

var addApp = Change{Action: AddUser, User: "app", Hash: []byte("hash")}

func enabled(t *testing.T) *State {
	return after(t, &State{}, addApp, Change{Action: AddUser, User: Root, Hash: addApp.Hash}, Change{Action: GrantRole, User: Root, Role: Root}, Change{Action: Enable, Secret: "first"})
}

func TestARangeIsCoveredIfEachKeyIs(t *testing.T) {
	r, keys := rand.New(rand.NewPCG(1, 1)), []string{"\x00", "a", "a\x00", "b", "c", "d", ""}
	draw := func(modes int32) Permission {
		return Permission{Mode(r.Int32N(modes)), []byte(keys[r.IntN(6)]), []byte(keys[r.IntN(7)])}
	}
	for range 20_000 {
		asked, grants, want := draw(2), []Permission{draw(3), draw(3), draw(3), draw(3)}, true
		for _, key := range keys {
			for _, k := range [][]byte{[]byte(key), []byte(key + "\x00")} {
				if asked.has(k) || slices.Equal(k, asked.Key) {
					want = want && slices.ContainsFunc(grants, func(g Permission) bool { return g.has(k) && g.Mode != Read+Write-asked.Mode })
				}
			}
		}
		if asked.coveredBy(slices.Values(grants)) != want {
			t.Fatalf("%v with the grants %v: want %v", asked, grants, want)
		}
	}
}

func TestARevokedTokenStaysInvalid(t *testing.T) {
	s := enabled(t)
	token, deleted := s.Token("app", "nonce"), after(t, s, Change{Action: DeleteUser, User: "app"})
	restored, err := deleted.Load(&s.Accounts, "second", true)
	if _, valid := after(t, s, Change{Action: AddRole, Role: "r"}).Login(token); !valid || err != nil {
		t.Fatalf("valid after an unrelated change: %v; restore: %v", valid, err)
	}
	for name, later := range map[string]*State{
		"deleted": deleted, "restored": restored, "added again": after(t, deleted, addApp),
		"password set":  after(t, s, Change{Action: SetPassword, User: "app", Hash: addApp.Hash}),
		"enabled again": after(t, s, Change{Action: Disable}, Change{Action: Enable, Secret: "second"}),
	} {
		if _, valid := later.Login(token); valid || later.Epoch == s.Epoch {
			t.Errorf("%s: valid %v in epoch %d", name, valid, later.Epoch)
		}
	}
}

func TestAccessByOrigin(t *testing.T) {
	off, on, spaces := &State{}, enabled(t), []settings.Space{{Prefix: "/a/", Clients: []string{"app"}}, {Prefix: "/b/"}}
	disabled := after(t, on.After(&Report{Begin: 1}), Change{Action: Disable})
	for name, c := range map[string]struct {
		state *State
		who   Credentials
		want  [4]bool // root, the tenant's key, another key, all keys
	}{
		"loopback":                     {off, Credentials{Origin: Loopback}, [4]bool{true, true, true, true}},
		"anonymous":                    {off, Credentials{}, [4]bool{2: true}},
		"unlisted name":                {off, Credentials{Name: Root}, [4]bool{2: true}},
		"listed name":                  {off, Credentials{Name: "app"}, [4]bool{1: true}},
		"space certificate":            {off, Credentials{Origin: SpaceCertificate, Name: "app"}, [4]bool{1: true}},
		"tenant's token":               {disabled, Credentials{Token: on.Token("app", "")}, [4]bool{1: true, 2: true}},
		"root's token":                 {disabled, Credentials{Token: on.Token(Root, "")}, [4]bool{true, true, true, true}},
		"forged token":                 {disabled, Credentials{Token: on.Token(Root, "") + "x"}, [4]bool{2: true}},
		"loopback without a token":     {on, Credentials{Origin: Loopback}, [4]bool{}},
		"administrator":                {on, Credentials{Origin: Administrator}, [4]bool{true, true, true, true}},
		"root's certificate":           {on, Credentials{Name: Root}, [4]bool{true, true, true, true}},
		"token before certificate":     {on, Credentials{Name: Root, Token: on.Token("app", "")}, [4]bool{1: true}},
		"space certificate named root": {on, Credentials{Origin: SpaceCertificate, Name: Root}, [4]bool{}},
		"space certificate with auth":  {on, Credentials{Origin: SpaceCertificate, Name: "app"}, [4]bool{1: true}},
	} {
		a, err := c.state.Access(c.who, spaces)
		if got := [4]bool{a.Root, a.May(Read, []byte("/a/k"), nil), a.May(Write, []byte("/b/k"), nil), a.May(Read, []byte{0}, []byte{0})}; got != c.want {
			t.Errorf("%s: got %v (%v), want %v", name, got, err, c.want)
		}
	}
}

func TestAccountsAreBounded(t *testing.T) {
	if _, err := enabled(t).Apply(&Change{Action: AddUser, User: "large", Hash: make([]byte, maxSize/2)}); !errors.Is(err, errTooLarge) {
		t.Errorf("got %v", err)
	}
}
