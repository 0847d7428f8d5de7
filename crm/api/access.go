package api

import (
	"cmp"
	"context"
	"net/http"
	"slices"
)

// Caller is a kind of somebody who asks. What each of them may do stands beside each
// route, see Server.table.
type Caller string

// The kinds of callers.
const (
	// RootCaller is at the control socket: root, or the user that the daemon runs as.
	RootCaller Caller = "root"
	// UserCaller is anybody else at the control socket. Its mode lets nobody but its owner
	// open it, so this is for the case that somebody changed that.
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

// route is an API pattern with its allowed callers and its handler.
type route struct {
	pattern string
	callers []Caller
	answer  http.HandlerFunc
}

// Route is a pattern of a node's API and its allowed callers.
type Route struct {
	Pattern string
	Callers []Caller
}

// Routes lists the API of a node.
func Routes() []Route {
	var out []Route
	for _, r := range new(Server).table() {
		out = append(out, Route{Pattern: r.pattern, Callers: slices.Clone(r.callers)})
	}
	return out
}

// mux answers on a table's routes, each for its allowed callers.
func (s *service) mux(table []route) http.Handler {
	mux := http.NewServeMux()
	for _, r := range table {
		mux.HandleFunc(r.pattern, s.guard(s.allow(r)))
	}
	mux.HandleFunc("/", s.guard(s.answer(nowhere)))
	return mux
}

// allow refuses callers who may not use a route, before anything of the request is read.
func (s *service) allow(r route) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		if who := s.caller(req.Context()); !slices.Contains(r.callers, who) {
			s.log.Warn("refused a request", "author", author(req.Context()), "caller", who, "request", r.pattern)
			s.fail(w, req, errorf(Privilege, "%s is not open to this %s", r.pattern, who))
			return
		}
		if err := checkQuery(req); err != nil {
			s.fail(w, req, err)
			return
		}
		r.answer(w, req)
	}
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
