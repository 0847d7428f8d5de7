package api

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// Caller is a kind of somebody who asks. What each of them may do stands beside each
// route, see Server.table.
type Caller string

// The kinds of callers.
const (
	// RootCaller is at the control socket: root, or the user that the daemon runs as.
	RootCaller Caller = "root"
	// UserCaller is any other [Person]. Their roles say what they may do.
	UserCaller Caller = "other user"
	// NodeCaller is a member of the cluster that votes, or will. It calls over the network
	// and shows its certificate, as do the two below.
	NodeCaller Caller = "node"
	// ObserverCaller is a member that runs resources and never votes.
	ObserverCaller Caller = "observer"
	// WitnessCaller is a member that votes and runs nothing.
	WitnessCaller Caller = "witness"
	// UnknownCaller is none of them, and has no rights.
	UnknownCaller Caller = "stranger"
)

// Callers lists the kinds of caller.
func Callers() []Caller {
	return []Caller{RootCaller, UserCaller, NodeCaller, ObserverCaller, WitnessCaller}
}

// route is an API pattern with who may use it and its handler.
type route struct {
	pattern string
	access
	answer http.HandlerFunc
}

// access says who may use a route. The zero value is open to nobody.
type access struct {
	role     Role                     // what a person needs
	need     func(*http.Request) need // replaces role where it depends on the request
	anybody  bool                     // a person needs no role
	members  bool                     // members that run resources may ask each other
	sites    bool                     // it is part of the exchange between two sites
	rationed bool                     // it writes to a log, and is open to who may only look
	dryRun   bool                     // with ?dry-run=1 it changes nothing
	lasts    bool                     // like a stream, it ends when its caller loses the right
	content  int64                    // how many bytes of a file may follow the JSON
}

func (a access) orMember() access { a.members = true; return a }

func (a access) orSite() access { a.sites = true; return a }

func (a access) withDryRun() access { a.dryRun = true; return a }

func (a access) lasting() access { a.lasts = true; return a }

func (a access) withContent(most int64) access { a.content = most; return a }

func (a access) rarely() access { a.rationed = true; return a }

func (a access) by(f func(*http.Request) need) access { a.need = f; return a }

// Route is a pattern of a node's API and who may use it.
type Route struct {
	Pattern string
	Callers []Caller // who may use it without an acl block or a credential
	Role    Role     // what a person needs for its usual request; "": nothing
	DryRun  bool     // it takes ?dry-run=1
}

// Routes lists the API of a node.
func Routes() []Route {
	var out []Route
	for _, r := range new(Server).table() {
		callers := []Caller{RootCaller}
		if r.anybody {
			callers = append(callers, UserCaller)
		}
		if r.members {
			callers = append(callers, NodeCaller, ObserverCaller)
		}
		out = append(out, Route{Pattern: r.pattern, Callers: callers, Role: r.role, DryRun: r.dryRun})
	}
	return out
}

// mux answers on a table's routes, each for those who may use it.
func (s *service) mux(table []route) http.Handler {
	mux := http.NewServeMux()
	for _, r := range table {
		mux.HandleFunc(r.pattern, s.guard(maxBody+r.content, s.allow(r)))
	}
	mux.HandleFunc("/", s.guard(maxBody, s.elsewhere))
	return mux
}

// allow refuses callers who may not use a route, and ends a stream when its caller may not
// any more.
func (s *service) allow(r route) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		n, err := s.permit(r, req)
		if err == nil {
			err = checkQuery(req, r.dryRun)
		}
		if err != nil {
			s.fail(w, req, err)
			return
		}
		p, isPerson := PersonOf(req.Context())
		if isPerson && !s.rights(p).Has(RoleConfigure) {
			w = withoutDigests{w}
		}
		if isPerson && n.role != "" && (req.Method == http.MethodGet || r.lasts) {
			ctx, cancel := s.whileAllowed(req.Context(), p, n)
			defer cancel()
			req = req.WithContext(ctx)
		}
		r.answer(w, req)
	}
}

// strictHandling is the value of the header Prefer (RFC 7240) by which a dry run needs the rights
// of the change itself.
const strictHandling = "handling=strict"

type strictKey struct{}

// Strictly has the dry runs of a context refused if the caller may not make the change. So a
// command with several changes can find a lacking right before it makes the first.
func Strictly(ctx context.Context) context.Context { return context.WithValue(ctx, strictKey{}, true) }

// permit says what a request needs of a person, and refuses it if the caller lacks that.
func (s *service) permit(r route, req *http.Request) (need, error) {
	p, ok := PersonOf(req.Context())
	if !ok {
		if who := s.caller(req.Context()); !r.members || who != NodeCaller && who != ObserverCaller {
			return need{}, apitypes.Errorf(Privilege, "%s is not available to this %s", r.pattern, who)
		}
		return need{}, nil
	}
	has, n := s.rights(p), need{role: r.role}
	if r.anybody || r.sites && grant.Sites(has) {
		return n, nil
	}
	// No body is read from a stranger, and none twice from who may do everything.
	if r.need != nil && has.Role != "" && (req.Method == http.MethodGet || !has.Has(RoleAll)) {
		n = r.need(req)
	}
	switch {
	case n.metBy(has) && r.rationed && !has.Has(RoleOperate):
		return n, s.rations.take(cmp.Or(p.User, p.Name), time.Now())
	case n.metBy(has):
	case n.role == RoleOperate && r.dryRun && dryRun(req) && has.Has(RoleLook) && !slices.Contains(req.Header.Values("Prefer"), strictHandling):
		req.Header.Set("Prefer", RespondAsync) // or lookFirst would order probes
	default:
		return n, n.refusal(p, has)
	}
	return n, nil
}

// whileAllowed is a context that ends when a change of the configuration takes a right away.
func (s *service) whileAllowed(ctx context.Context, p Person, n need) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	if s.changed == nil || n.metBy(grant.In(rights.Table{}, p)) {
		return ctx, cancel
	}
	go func() {
		defer cancel()
		for changed := s.changed(); ; changed = s.changed() {
			if p, _ := PersonOf(ctx); !n.metBy(s.rights(p)) { // an account may have lost a group
				return
			}
			if notify.Wait(ctx, changed) != nil {
				return
			}
		}
	}()
	return ctx, cancel
}

// caller returns the kind of a request's caller. A member's kind may have been learned
// since the connection was made.
func (s *service) caller(ctx context.Context) Caller {
	p, _ := ctx.Value(peerKey{}).(peer)
	if p.kind == "" && s.member != nil {
		return s.member(p.name)
	}
	return cmp.Or(p.kind, UnknownCaller)
}

// kindOfMember is the kind of a member, by the name in its certificate. The handshake has found
// the certificate among those of the members.
func (s *Server) kindOfMember(name string) Caller {
	for _, m := range s.backend.Cluster().Members {
		switch {
		case m.Name != name:
		case m.Witness:
			return WitnessCaller
		case m.Observer:
			return ObserverCaller
		default:
			return NodeCaller
		}
	}
	return UnknownCaller
}

// digestField matches an action's digest in JSON. Inside a string its quotes would be escaped.
var digestField = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`,"digest":"[0-9a-f]*"`) })

// withoutDigests answers who may not see parameters. Statuses, plans and explanations hold
// actions, each with a hash of its resource's parameters that a guessed password could be tried
// against. An encoder writes a value in one piece, so no field is cut in two.
type withoutDigests struct{ http.ResponseWriter }

// Write passes on all but the digests.
func (w withoutDigests) Write(text []byte) (int, error) {
	if _, err := w.ResponseWriter.Write(digestField().ReplaceAll(text, nil)); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Unwrap lets streams flush and set deadlines.
func (w withoutDigests) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// rationPerMinute is how often somebody who may only look can use the routes that write to a log.
const rationPerMinute = 10

// rations count these requests for each person. The zero value is ready.
type rations struct {
	mu    sync.Mutex
	since time.Time
	used  map[string]int
}

func (r *rations) take(who string, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.since) >= time.Minute {
		r.since, r.used = now, map[string]int{}
	}
	if r.used[who]++; r.used[who] > rationPerMinute {
		return apitypes.Errorf(Unavailable, "read-only users can open or close at most %d sessions a minute: try again in a minute", rationPerMinute)
	}
	return nil
}
