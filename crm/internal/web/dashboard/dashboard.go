package dashboard

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
)

// maxForm bounds a posted form: a document of the API's largest size, percent-encoded.
const maxForm = 24 << 20

// Config is what a dashboard needs.
type Config struct {
	API   *api.Server
	Store *replica.Service // its page checks the viewer's rights itself
	Log   hclog.Logger
}

// Dashboard is the handler of the pages. It expects the viewer in each request's context, see
// [api.WithPerson].
type Dashboard struct {
	server   *api.Server
	client   *api.Client
	permits  *api.Client // its calls only check the viewer's rights
	store    *replica.Service
	log      hclog.Logger
	overview *overview
	mux      *http.ServeMux
}

// New makes a dashboard. It costs nothing while nobody looks at it.
func New(c Config) *Dashboard {
	d := &Dashboard{server: c.API, client: c.API.InProcess(), permits: c.API.Permits(), store: c.Store, log: c.Log, overview: newOverview(c.API.Feed(), c.API.InProcess()), mux: http.NewServeMux()}
	for pattern, build := range map[string]builder{
		"GET /{$}":              d.overviewPage,
		"GET /ui/node":          d.nodePage,
		"GET /ui/resource":      d.resourcePage,
		"GET /ui/graphs":        d.graphsPage,
		"GET /ui/timeline":      d.timelinePage,
		"GET /ui/moment":        d.momentPage,
		"GET /ui/what-if":       d.whatIfPage,
		"GET /ui/configuration": d.configurationPage,
		"GET /ui/edit":          d.editPage,
		"GET /ui/jobs":          d.jobsPage,
		"GET /ui/store":         d.storePage,
		"GET /ui/znodes":        d.znodesPage,
		"GET /ui/clusters":      clustersPage,
		"GET /ui/plan":          d.planPage,
		"POST /ui/plan":         d.planPage,
		"POST /ui/do":           d.doPage,
		"GET /ui/progress":      d.progressPage,
		"/":                     noPage,
	} {
		d.mux.HandleFunc(pattern, d.signedIn(d.show(build)))
	}
	d.mux.HandleFunc("GET /ui/live", d.signedIn(d.serveLive))
	d.mux.HandleFunc("GET /ui/summary", d.signedIn(d.serveSummary))
	d.mux.HandleFunc("GET /ui/assets/{name}", serveAsset)
	return d
}

// ServeHTTP answers a request for a page.
func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	d.mux.ServeHTTP(w, r)
}

// Close ends the streams of open pages.
func (d *Dashboard) Close() { d.overview.close() }

// rights are those of a request's viewer at this moment.
func (d *Dashboard) rights(r *http.Request) api.Rights {
	person, _ := api.PersonOf(r.Context())
	return d.server.RightsOf(person)
}

// signedIn refuses whoever may not look.
func (d *Dashboard) signedIn(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, known := api.PersonOf(r.Context()); !known {
			SignInProblem(w, r, http.StatusUnauthorized, "")
			return
		}
		if !d.rights(r).Has(api.RoleLook) {
			_, err := d.client.Cluster(r.Context()) // the API words the refusal, and records it
			SignInProblem(w, r, http.StatusForbidden, messageOf(err))
			return
		}
		next(w, r)
	}
}

// SignInProblem answers with the page that says how to sign in. text is why a try has failed,
// or that a session has ended, or empty.
func SignInProblem(w http.ResponseWriter, r *http.Request, status int, text string) {
	protect(w.Header())
	send(w, r, status, "signin", badge{verdictBadge(status == http.StatusOK).Tone, text})
}

// page is the part of a page that differs from the others.
type page struct {
	Title    string
	Section  string // of the navigation
	Template string
	Data     any
	Live     bool // the script loads it again when the cluster changes
	Measured bool // and for each new measurement
	Status   int  // 0: OK

	shows *frame // if that is newer than the one that the builder was given
}

// builder makes a page from a request and the present overview.
type builder func(r *http.Request, now *frame) (*page, error)

func (d *Dashboard) show(build builder) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		now := d.overview.current()
		var p *page
		err := r.ParseForm()
		if err != nil {
			err = &api.Error{Kind: api.BadRequest, Message: "the form cannot be read: " + err.Error()}
		} else {
			p, err = build(r, now)
		}
		if err != nil {
			p = errorPage(err)
		}
		if r.URL.Path == "/ui/do" { // the head shows the cluster after the action
			now = d.overview.current()
		}
		if err := sendPage(w, r, p, cmp.Or(p.shows, now), d.rights(r)); err != nil {
			d.log.Error("a page could not be rendered: this is a bug", "page", r.URL.Path, "error", err)
		}
	}
}

func noPage(r *http.Request, _ *frame) (*page, error) {
	return nil, &api.Error{Kind: api.NoSuch, Message: "there is no page " + r.URL.Path}
}

func clustersPage(*http.Request, *frame) (*page, error) {
	return &page{Title: "Clusters", Section: "clusters", Template: "clusters"}, nil
}

// apiError is the API's error within err, or else an internal one.
func apiError(err error) *api.Error {
	e := &api.Error{Kind: api.Internal, Message: err.Error()}
	errors.As(err, &e)
	return e
}

func errorPage(err error) *page {
	e := apiError(err)
	title := map[api.Kind]string{api.NoSuch: "Not found", api.Privilege: "Not allowed", api.NoQuorum: "No quorum"}[e.Kind]
	title = cmp.Or(title, "That did not work")
	return &page{Title: title, Template: "error", Data: e, Status: e.HTTPStatus()}
}

func messageOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
