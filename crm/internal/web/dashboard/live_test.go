package dashboard

import (
	"bufio"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// viewer keeps lists as the script does.
type viewer struct {
	order map[string][]string
	parts map[string]string
}

func (v *viewer) take(t *testing.T, line []byte) update {
	var u update
	if err := json.Unmarshal(line, &u); err != nil {
		t.Fatal(err)
	}
	for name, l := range u.Lists {
		for _, p := range l.Parts {
			v.parts[name+p[0]] = p[2]
		}
		if l.Order != nil {
			v.order[name] = *l.Order
		}
	}
	return u
}

func (v *viewer) list(name string) string {
	text := ""
	for _, key := range v.order[name] {
		text += v.parts[name+key]
	}
	return text
}

// A viewer who takes only some of the updates has what a new page would show.
func TestUpdatesAddUpToThePage(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	random := rand.New(rand.NewPCG(1, 2))
	v := &viewer{map[string][]string{}, map[string]string{}}
	var shown *frame
	for range 60 {
		on := random.IntN(2) == 0
		role := map[bool]string{true: "Stopped"}[on]
		commands := []state.Command{
			{SetNode: &state.SetNode{Node: "n" + string(rune('1'+random.IntN(3))), Standby: &on}},
			{SetResource: &state.SetResource{Resource: []string{"shop", "back", "caches", "mailer"}[random.IntN(4)], TargetRole: &role}},
		}
		if _, err := c.Propose(t.Context(), commands[random.IntN(2)]); err != nil {
			t.Fatal(err)
		}
		f := c.pages.overview.current()
		if random.IntN(3) == 0 {
			continue
		}
		v.take(t, f.updateFrom(shown, false))
		shown = f
		fresh := newFrame(f.Status, f.events, f.silent, extras{}, nil)
		for name := range maps.Keys(fresh.lists) {
			if got, want := v.list(name), string(fresh.List(name)); got != want {
				t.Fatalf("list %s is\n%s\nwant\n%s", name, got, want)
			}
		}
	}
}

func TestTheStreamTellsASilentNodeAndEndsWithTheDashboard(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	server := httptest.NewServer(c.as(looker))
	defer server.Close()
	answer, err := http.Get(server.URL + "/ui/live?have=" + c.pages.overview.current().Tag)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	next := func() update {
		for lines.Scan() && lines.Text() == "" {
		}
		return (&viewer{map[string][]string{}, map[string]string{}}).take(t, lines.Bytes())
	}
	if u := next(); len(u.Lists) > 0 {
		t.Errorf("a page that is current gets %v", u.Lists)
	}
	c.mu.Lock()
	c.silent = "n2"
	c.mu.Unlock()
	u := next()
	if cards := u.Lists["nodes"].Parts; len(cards) != 1 || !strings.Contains(cards[0][2], "Silent") || !strings.HasPrefix(u.Summary.Headline, "shop") {
		t.Errorf("after n2 fell silent: %+v", u)
	}
	c.pages.Close()
	for lines.Scan() {
	}
}
