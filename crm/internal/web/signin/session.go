package signin

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// signOutLimit is how long one attempt to bring a sign-out to the log may take.
const signOutLimit = 2 * time.Second

// sessionInfo lets a page go on with other nodes.
type sessionInfo struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	Origins []string  `json:"origins"`
}

// cookieName has the cluster in it, because cookies do not tell the ports of a host apart.
func (s *Server) cookieName() string { return "__Host-holdfast-" + s.cluster }

// signIn redirects at once, which takes the secret out of the address bar.
func (s *Server) signIn(w http.ResponseWriter, r *http.Request) {
	t, err := s.openLink(r.URL.Query().Get("link"))
	if err != nil {
		s.refuse(w, r, http.StatusUnauthorized, err)
		return
	}
	s.cfg.Log.Info("signed in", "who", t.Name, "from", hostOf(r.RemoteAddr))
	setCookie(w, r, s.cookieName(), t.String(), time.Unix(t.Expires, 0))
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

// exchangeLink is signIn for the script of another cluster's page. It takes a whole link or
// only its secret, and sets no cookie.
func (s *Server) exchangeLink(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 4*maxToken)
	link := strings.TrimSpace(r.PostFormValue("link"))
	if _, secret, whole := strings.Cut(link, "?link="); whole {
		link = secret
	}
	t, err := s.openLink(link)
	if err != nil {
		s.refuse(w, r, http.StatusUnauthorized, err)
		return
	}
	s.cfg.Log.Info("signed in", "who", t.Name, "from", hostOf(r.RemoteAddr))
	sendJSON(w, http.StatusOK, sessionInfo{Token: t.String(), Expires: time.Unix(t.Expires, 0).UTC(), Origins: s.Origins()})
}

// tellSession returns the token that the caller has already. Only a certificate gets a new one.
func (s *Server) tellSession(w http.ResponseWriter, r *http.Request, c *caller) {
	cred := c.credential
	if c.token != nil {
		sendJSON(w, http.StatusOK, sessionInfo{Token: c.token.String(), Expires: cred.Expires.UTC(), Origins: s.Origins()})
		return
	}
	if limit := time.Now().Add(api.DefaultSession).Truncate(time.Second); limit.Before(cred.Expires) {
		cred.Expires = limit
	}
	text, err := s.SignSession(c.person, cred)
	if err != nil {
		s.problem(w, r, http.StatusInternalServerError, err.Error())
		return
	}
	sendJSON(w, http.StatusOK, sessionInfo{Token: text, Expires: cred.Expires.UTC(), Origins: s.Origins()})
}

// signOut ends the session on this node at once, and on the others when the log takes it.
func (s *Server) signOut(w http.ResponseWriter, r *http.Request, c *caller) {
	if c.token == nil {
		s.problem(w, r, http.StatusOK, "your browser authenticates with a client certificate, so you cannot sign out: close the browser, or remove the certificate from it")
		return
	}
	setCookie(w, r, s.cookieName(), "", time.Time{})
	s.signOuts.add(c.token)
	s.open.endVoid(s.stillCounts)
	if !s.publishSignOut(r.Context(), c.token) {
		s.problem(w, r, http.StatusOK, "you have signed out of this node. Your session stays valid on the other nodes until the cluster is able to record the sign-out")
		return
	}
	s.problem(w, r, http.StatusOK, "you have signed out")
}

// publishSignOut reports whether a sign-out is in the log.
func (s *Server) publishSignOut(ctx context.Context, t *token) bool {
	if !s.publish(ctx, t.Name, state.EndSessions{Who: t.Who, Session: t.Session}) {
		return false
	}
	s.signOuts.remove(t.Session)
	return true
}

func (s *Server) publish(ctx context.Context, by string, end state.EndSessions) bool {
	if !s.cfg.Cluster.Cluster().Quorum {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, signOutLimit)
	defer cancel()
	out, err := s.cfg.Cluster.Propose(ctx, state.Command{By: by, EndSessions: &end})
	return err == nil && out.Refused == nil
}

// retrySignOuts publishes the sign-outs that found no quorum.
func (s *Server) retrySignOuts(ctx context.Context) {
	for _, t := range s.signOuts.pending() {
		if !s.publishSignOut(ctx, t) {
			return
		}
	}
}

// signOuts are those that only this node knows of, by session.
type signOuts struct {
	mu     sync.Mutex
	tokens map[string]*token
}

func (s *signOuts) add(t *token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tokens == nil {
		s.tokens = map[string]*token{}
	}
	s.tokens[t.Session] = t
}

func (s *signOuts) remove(session string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tokens, session)
}

func (s *signOuts) has(session string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tokens[session] != nil
}

// pending forgets sessions that have expired, and returns the rest.
func (s *signOuts) pending() map[string]*token {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.tokens, func(_ string, t *token) bool { return t.Expires < time.Now().Unix() })
	return maps.Clone(s.tokens)
}
