package api

import (
	"context"
	"net/http"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// WithPerson says who makes the requests of a context. The caller has authenticated them.
func WithPerson(ctx context.Context, p apitypes.Person) context.Context {
	return context.WithValue(ctx, peerKey{}, peer{kind: UserCaller, person: func() apitypes.Person { return p }})
}

// PersonOf returns who makes a request, unless that is a member or nobody known.
func PersonOf(ctx context.Context) (apitypes.Person, bool) {
	if p, _ := ctx.Value(peerKey{}).(peer); p.person != nil {
		return p.person(), true
	}
	return apitypes.Person{}, false
}

// Handler answers the routes of the API for the person in a request's context.
func (s *service) Handler() http.Handler { return s.http.Handler }
