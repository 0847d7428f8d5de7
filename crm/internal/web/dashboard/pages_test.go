package dashboard

import (
	"html"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/change/rules"
	"github.com/holdfast-ha/holdfast/crm/state"
)

var (
	looker   = api.Person{Name: "looker", Roles: []string{"look"}}
	operator = api.Person{Name: "operator", Roles: []string{"operate"}}

	links  = regexp.MustCompile(`<a [^>]*href="(/[^"]*)"`)
	tags   = regexp.MustCompile(`<[^>]*>`)
	hidden = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

// words is the text of a page.
func words(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(page, " "))), " ")
}

func says(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(words(page), text) {
			t.Errorf("the page does not say %q:\n%s", text, words(page))
		}
	}
}

// formOf is what the button that confirms a plan sends.
func formOf(page string) url.Values {
	form := url.Values{}
	for _, field := range hidden.FindAllStringSubmatch(page, -1) {
		form.Set(field[1], html.UnescapeString(field[2]))
	}
	return form
}

// do opens the plan of an action, confirms it, and returns the result.
func (c *cluster) do(query string) string {
	_, page := c.request(admin, "/ui/plan?"+query, nil)
	_, page = c.request(admin, "/ui/do", formOf(page))
	return page
}

// crawl follows all links.
func (c *cluster) crawl(who api.Person) map[string]string {
	pages := map[string]string{}
	for queue := []string{"/"}; len(queue) > 0; queue = queue[1:] {
		if _, seen := pages[queue[0]]; seen {
			continue
		}
		status, page := c.request(who, queue[0], nil)
		if pages[queue[0]] = page; status >= 500 || status == http.StatusNotFound || status == http.StatusBadRequest {
			c.t.Errorf("%s: status %d: %s", queue[0], status, words(page))
		}
		for _, found := range links.FindAllStringSubmatch(page, -1) {
			queue = append(queue, html.UnescapeString(found[1]))
		}
	}
	return pages
}

func TestAFailedServiceIsToldOnce(t *testing.T) {
	c := newCluster(t, 3)
	c.broken["mailer"] = "no licence"
	c.configure("shop.hcl", shop, "")
	_, page := c.request(looker, "/", nil)
	says(t, page, "mailer is down 3 of 3 nodes online · 3 of 4 resources running", "no licence", "Fix the cause, then clean up", "Running front holdfast:process on n2", "Running caches clone of holdfast:process on n1, n2, n3")
	if n := strings.Count(page, `class="notice `); n != 2 {
		t.Errorf("%d notices, want one for mailer and one that fencing is off:\n%s", n, words(page))
	}
}

// It is running at this moment, as it is for a second after each start.
func TestAServiceInACrashLoopIsDown(t *testing.T) {
	for resource, want := range map[string][]string{
		"front":   {"Critical", "is down", "front has failed after every start on n2", "2026-01-02", "Crashing front"},
		"cache:1": {"No service is down", "cache has failed after every start on n2"},
	} {
		c := newCluster(t, 3)
		c.loops.Store(&[]control.CrashLoop{{Resource: resource, Node: "n2", Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}})
		c.configure("shop.hcl", shop, "")
		_, page := c.request(looker, "/", nil)
		says(t, page, want...)
	}
}

func TestLookingChangesNothingAndShowsNoPassword(t *testing.T) {
	c := newCluster(t, 2)
	c.broken["mailer"] = "no licence"
	c.configure("shop.hcl", shop, "")
	c.configure("shop.hcl", strings.Replace(shop, "hunter2", "hunter3", 1), "")
	index := c.State().Index
	for address, page := range c.crawl(looker) {
		if strings.Contains(page, "hunter") || strings.Contains(page, `id="confirm"`) {
			t.Errorf("%s shows a password, or offers an action: %s", address, words(page))
		}
	}
	if c.crawl(admin); c.State().Index != index {
		t.Error("following links has changed the cluster")
	}
}

func TestMarkupStaysText(t *testing.T) {
	const attack = `<img src=x onerror=alert(1)>"'`
	c := newCluster(t, 2)
	c.broken["mailer"] = "agent " + attack
	text := strings.Replace(shop, `password = "hunter2"`, "description = "+strconv.Quote("description "+attack), 1)
	c.configure("shop.hcl", shop, "")
	c.configure("document "+attack+".hcl", text, "comment "+attack)
	value, yes := "value "+attack, true
	c.apply(state.Command{By: "n1", SetAttribute: &state.SetAttribute{Node: "n1", Name: "name " + attack, Value: value}})
	c.apply(state.Command{By: "author " + attack, SetNode: &state.SetNode{Node: "n2", Maintenance: &yes}})
	who := api.Person{Name: "viewer " + attack, Roles: []string{"all"}}
	pages := c.crawl(who)
	for _, address := range []string{"node?name=", "resource?name=", "what-if?if=", "timeline?node=", "moment?time=", "edit?name=", "plan?do=", "plan?do=stop&resource=", "progress?index=", ""} {
		_, pages[address] = c.request(who, "/ui/"+address+url.QueryEscape("query "+attack), nil)
	}
	_, pages["editor"] = c.request(who, "/ui/plan", url.Values{"do": {"apply"}, "base": {"2"}, "document": {"x.hcl"}, "text": {"</textarea>typed " + attack}})
	pages["live"] = string(c.pages.overview.current().updateFrom(nil, false))
	all := ""
	for address, page := range pages {
		if all += words(page); strings.Contains(page, "<img") {
			t.Errorf("%s has the markup: %s", address, page)
		}
	}
	for _, place := range []string{"agent", "description", "document", "comment", "name", "value", "author", "viewer", "query", "typed"} {
		if !strings.Contains(all, place+" <img src=x") {
			t.Errorf("no page shows the %s as text", place)
		}
	}
}

func TestWhoMayDoWhat(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	w := httptest.NewRecorder()
	c.pages.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
	if w.Code != http.StatusUnauthorized || strings.Contains(w.Body.String(), "shop") || !strings.Contains(w.Header().Get("Content-Security-Policy"), "frame-ancestors 'none'") {
		t.Errorf("without a viewer: %d %v %s", w.Code, w.Header(), w.Body)
	}
	_, page := c.request(operator, "/ui/plan?do=stop&resource=mailer", nil)
	stop := formOf(page)
	for _, try := range []struct {
		who     api.Person
		address string
		form    url.Values
		want    int
	}{
		{api.Person{Name: "nobody"}, "/", nil, 403},
		{api.Person{Name: "nobody"}, "/ui/live", nil, 403},
		{api.Person{Name: "nobody"}, "/ui/summary", nil, 403},
		{looker, "/ui/do", stop, 403},
		{operator, "/ui/configuration", nil, 403},
		{operator, "/ui/edit?name=shop.hcl", nil, 403},
		{operator, "/ui/plan?do=rollback&version=1", nil, 403},
		{operator, "/ui/do?" + stop.Encode(), nil, 404},
		{operator, "/ui/do", stop, 200},
	} {
		index := c.State().Index
		if status, page := c.request(try.who, try.address, try.form); status != try.want || (c.State().Index != index) != (status == 200) {
			t.Errorf("%s at %s: status %d, want %d: %s", try.who.Name, try.address, status, try.want, words(page))
		}
	}
}

func TestAnActionWhosePlanHasChangedAsksAgain(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	_, first := c.request(admin, "/ui/plan?do=node-standby&node=n2", nil)
	says(t, first, "Moves front n2 → n1", "crm node standby n2")
	_, other := c.request(admin, "/ui/plan?do=node-standby&node=n1", nil)
	c.request(admin, "/ui/do", formOf(other))

	status, again := c.request(admin, "/ui/do", formOf(first))
	says(t, again, "Nothing was done", "front")
	if status != http.StatusConflict || c.State().Settings.Nodes["n2"].Standby {
		t.Fatalf("status %d, and the settings are %+v", status, c.State().Settings.Nodes)
	}
	if c.request(admin, "/ui/do", formOf(again)); !c.State().Settings.Nodes["n2"].Standby {
		t.Error("the new plan was confirmed, and not carried out")
	}
}

func TestAPlanDoesNotCountOnAFencingThatFails(t *testing.T) {
	c := newCluster(t, 3)
	c.configure("shop.hcl", strings.Replace(shop, "options { fencing-enabled = false }", `fence "fence_test" "power" { targets = [n1, n2, n3] }`, 1), "")
	c.apply(state.Command{Lost: &state.Lost{Node: "n2", Boot: 1, Seen: c.State().Index}})
	s := *c.State()
	s.Fencing = map[string]*state.Fencing{"n2": {Target: "n2", Boot: 1, Action: "reboot", LastError: "no answer"}}
	c.state = &s
	for _, node := range []string{"n1", "n3"} {
		_, page := c.request(admin, "/ui/plan?do=node-standby&node="+node, nil)
		if says(t, page, "fencing of n2 failed", "does not recover the node's resources"); strings.Contains(words(page), "Moves front") || strings.Contains(words(page), "start front") {
			t.Errorf("the plan promises a start of what ran on n2: %s", words(page))
		}
	}
}

func TestEditing(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	edit := func(base, text string) (int, string) {
		return c.request(admin, "/ui/plan", url.Values{"do": {"apply"}, "base": {base}, "document": {"shop.hcl"}, "opened": {"shop.hcl"}, "text": {strings.ReplaceAll(text, "\n", "\r\n")}})
	}
	_, page := edit("1", strings.Replace(shop, `command = "/bin/back"`, `comand = "/bin/back"`, 1))
	says(t, page, "shop.hcl, line 7", `comand = "/bin/back"`, "Show the plan")

	_, page = c.request(admin, "/ui/plan", url.Values{"do": {"apply"}, "base": {"1"}, "document": {"shop.hcl"}, "text": {"# new"}})
	says(t, page, "the document shop.hcl already exists")
	_, page = edit("1", strings.Replace(shop, "/bin/cache", "/bin/other", 1))
	says(t, page, "Restarts cache on n1, n2")

	changed := strings.Replace(shop, "/bin/back", "/bin/new", 1)
	_, page = edit("1", changed)
	says(t, page, `"/bin/back" -> "/bin/new"`, "Restarts back on n2", "crm apply shop.hcl")
	if c.request(admin, "/ui/do", formOf(page)); c.State().Config.Documents[0].Text != changed {
		t.Errorf("in force: %q", c.State().Config.Documents[0].Text)
	}

	_, page = edit("1", strings.Replace(shop, "/bin/back", "/bin/third", 1))
	says(t, page, "shop.hcl was changed while you edited it (version 2 is by admin)")
	_, page = edit("2", "")
	if says(t, page, "use the command line: crm apply --force --as shop.hcl /dev/null"); strings.Contains(page, `id="confirm"`) {
		t.Error("the page offers what needs --force")
	}
}

func TestEditsOfOneDocumentAreMerged(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.configure("shop.hcl", strings.Replace(shop, "/bin/back", "/bin/theirs", 1), "")
	mine := strings.Replace(shop, "/bin/mailer", "/bin/mine", 1)
	form := url.Values{"do": {"apply"}, "base": {"1"}, "document": {"shop.hcl"}, "opened": {"shop.hcl"}}

	form.Set("text", strings.Replace(mine, "/bin/back", "/bin/collides", 1))
	_, page := c.request(admin, "/ui/plan", form)
	says(t, page, "changed while you edited it", "Your version: resource \"process\" \"back\" { command = \"/bin/collides\" }", "/bin/theirs", "/bin/mine")
	if base := formOf(page).Get("base"); base != "2" {
		t.Errorf("the merged text is based on version %s", base)
	}

	form.Set("text", mine)
	_, page = c.request(admin, "/ui/plan", form)
	c.request(admin, "/ui/do", formOf(page))
	if got := c.State().Config.Documents[0].Text; got != strings.Replace(mine, "/bin/back", "/bin/theirs", 1) {
		t.Errorf("in force: %s", got)
	}
}

func TestErrorsComeBeforeWarnings(t *testing.T) {
	e := action{}.editorAfter(&api.Error{Diagnostics: config.Diagnostics{{Severity: config.Warning}, {Severity: config.Error}}})
	if len(e.Diagnostics) != 2 || e.Diagnostics[0].Severity != config.Error {
		t.Errorf("the editor shows %v", e.Diagnostics)
	}
}

func TestMaintenanceIsNotTakenForHealthOrSuccess(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.do("do=maintenance&resource=shop")
	_, page := c.request(admin, "/", nil)
	says(t, page, "Not monitored: shop", "2 of 4 resources running · 2 not monitored")
	for _, query := range []string{"do=stop&resource=back", "do=node-standby&node=n2"} {
		_, page = c.request(admin, "/ui/plan?"+query, nil)
		says(t, page, "shop is in maintenance", "no-effect", "takes effect when the cluster resumes management")
	}
	says(t, c.do("do=stop&resource=back"), "Result Held back", "shop is in maintenance")
}

func TestARefusalIsExplainedByItsCode(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.do("do=node-standby&node=n1")
	_, page := c.request(admin, "/ui/plan?do=move&resource=shop&node=n1", nil)
	says(t, page, string(rules.MoveImpossible.Code), rules.MoveImpossible.Meaning)
	if !strings.Contains(page, `role="alert"`) || strings.Contains(page, `id="confirm"`) {
		t.Errorf("the page is no refusal:\n%s", page)
	}
}

func TestAStoppedMemberIsNamedAsTheCause(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	c.do("do=stop&resource=front")
	_, page := c.request(admin, "/", nil)
	says(t, page, "shop is down", "front was stopped on purpose", "Start front…")
}

func TestABlackoutIsAFailure(t *testing.T) {
	c := newCluster(t, 2)
	c.configure("shop.hcl", shop, "")
	s := *c.State()
	during := time.UnixMilli(s.Clock).Add(time.Minute)
	s.Clock = during.Add(time.Minute).UnixMilli()
	c.state = &s
	c.apply(state.Command{By: "n1", Join: &state.Join{Node: "n1", Boot: 2, Incarnation: 1}})
	_, page := c.request(looker, "/ui/timeline?only=failures", nil)
	says(t, page, "node n1 is back from a crash")
	_, page = c.request(looker, "/ui/moment?time="+during.UTC().Format(time.RFC3339), nil)
	says(t, page, "may have been down at this time", "n1 Unknown", "n2 Unknown")
}

func TestAssetsAreSmall(t *testing.T) {
	total := 0
	names, _ := fs.Glob(files, "assets/*")
	for _, name := range names {
		data, _ := files.ReadFile(name)
		total += len(data)
	}
	c := newCluster(t, 3)
	c.configure("shop.hcl", shop, "")
	_, page := c.request(admin, "/", nil)
	if t.Logf("%d bytes of assets, %d of the overview", total, len(page)); total == 0 || total+len(page) > 150_000 {
		t.Error("more than 150 KB")
	}
}
