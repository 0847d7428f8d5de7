package ops

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// Lifetimes of what signs people in.
const (
	LinkLifetime   = 10 * time.Minute // within which a link must be opened
	DefaultSession = 12 * time.Hour
)

func (s *Service) issuer() (apitypes.Issuer, error) {
	credentials := backend.ServicesOf(s.Backend).Credentials
	if credentials == nil {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "this daemon does not offer remote access over HTTPS")
	}
	return credentials.Issuer()
}

// Authority is what a client needs to find and verify the nodes.
func (r *Request) Authority() (*apitypes.Authority, error) {
	issuer, err := r.issuer()
	if err != nil {
		return nil, err
	}
	text, err := issuer.Authority()
	if err != nil {
		return nil, err
	}
	return &apitypes.Authority{Certificate: string(text), Origins: issuer.Origins()}, nil
}

// SignIn writes nothing to the log: people must be able to look at a cluster without quorum.
func (r *Request) SignIn(req apitypes.LinkRequest) (*apitypes.SignIn, error) {
	issuer, err := r.issuer()
	if err != nil {
		return nil, err
	}
	if r.Backend.State().Config.Cluster.NoRemoteAccess {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "the cluster block has remote-access = false; to serve the dashboard locally, run 'crm dashboard --listen 127.0.0.1:8413'")
	}
	p, cred, err := r.Session(req)
	if err != nil {
		return nil, err
	}
	out := &apitypes.SignIn{Name: p.Name, Role: r.RightsOf(p).Role, Expires: cred.Expires}
	r.Log.Info("session started", "for", p.Name, "role", out.Role, "until", cred.Expires)
	if req.Bearer {
		if out.Token, err = issuer.SignSession(p, cred); err == nil {
			r.noteSession("token", out, r.RightsOf(p))
		}
		return out, err
	}
	path, err := issuer.SignLink(p, cred)
	if err == nil {
		r.noteSession("link", out, r.RightsOf(p))
	}
	for _, origin := range r.StoppedLast(issuer.Origins()) {
		out.Links = append(out.Links, origin+path)
	}
	out.OpenUntil = times.Earlier(time.Now().Add(LinkLifetime).Truncate(time.Second), cred.Expires)
	return out, err
}

// Session decides what a new session is worth.
//
// Invariant: it has no right that its maker lacks, and ends with the maker's certificate. A
// session makes no other session, so it can not prolong itself.
func (r *Request) Session(req apitypes.LinkRequest) (apitypes.Person, apitypes.Credential, error) {
	p, maker, rights := r.Person, r.Credential, r.RightsOf(r.Person)
	switch {
	case maker.Session != "":
		return p, maker, errNoMinting
	case req.For < 0 || req.For > int64(state.MaxSession/time.Second):
		return p, maker, apitypes.Errorf(apitypes.BadRequest, "a session lasts at most 30 days; for longer access, create a certificate with 'crm access issue'")
	case req.Role != "" && !slices.Contains(builtInRoles, req.Role):
		return p, maker, apitypes.Errorf(apitypes.BadRequest, "%.40q is not a valid role for a session: use look, operate, configure or all", req.Role)
	case !rights.Has(apitypes.RoleLook):
		return p, maker, apitypes.Errorf(apitypes.Privilege, "cannot create a session: %s has no role in this cluster", p.Name)
	case req.As != "" && !rights.Has(apitypes.RoleAll):
		return p, maker, apitypes.Errorf(apitypes.Privilege, "creating a session for another user needs the role all")
	}
	lasts := cmp.Or(time.Duration(req.For)*time.Second, DefaultSession)
	cred := apitypes.Credential{Who: cmp.Or(req.As, sessionOwner(p, maker)), Certificate: maker.Certificate, Expires: time.Now().Add(lasts).Truncate(time.Second)}
	if maker.Certificate != "" {
		cred.Expires = times.Earlier(cred.Expires, maker.Expires)
	}
	if req.As == "" {
		p.Name += " (link)"
	} else if err := identity.CheckName("name", req.As); err != nil {
		return p, cred, apitypes.Errorf(apitypes.BadRequest, "%v", err)
	} else {
		p.Name = req.As + " (link from " + p.Name + ")"
	}
	p.AtMost = cmp.Or(req.Role, p.AtMost)
	if p.Groups = r.groupsThatCount(p.Groups); len(p.Groups) > 0 && lasts > maxGroupSession {
		return p, cred, apitypes.Errorf(apitypes.BadRequest, "a session with the permissions of the group %s lasts at most 24h; for longer access, ask an administrator for a certificate (crm access issue)", p.Groups[0])
	}
	return p, cred, nil
}

// maxGroupSession bounds a session that carries local groups. Only the node that made it
// knows the account and looks it up again, and that node may be down.
const maxGroupSession = 24 * time.Hour

var (
	builtInRoles = []apitypes.Role{apitypes.RoleLook, apitypes.RoleOperate, apitypes.RoleConfigure, apitypes.RoleAll}
	errNoMinting = apitypes.Errorf(apitypes.Privilege, "a session cannot create links, tokens or certificates: use the control socket or a client certificate")
)

// groupsThatCount drops groups that grant nothing. A directory's hundreds would not fit a cookie.
func (s *Service) groupsThatCount(groups []string) []string {
	return slices.DeleteFunc(slices.Clone(groups), func(g string) bool {
		return !s.RightsOf(apitypes.Person{Groups: []string{g}}).Has(apitypes.RoleLook)
	})
}

// sessionOwner is the name under which a caller's sessions are ended.
func sessionOwner(p apitypes.Person, c apitypes.Credential) string {
	return cmp.Or(c.Who, p.User, p.Name)
}

// SignOut ends sessions, and the links that lead to them.
func (r *Request) SignOut(req apitypes.SignOutRequest) (*apitypes.Change, error) {
	p, cred := r.Person, r.Credential
	own := sessionOwner(p, cred)
	who, rights := own, r.RightsOf(p)
	if req.Name != "" && req.Name != own {
		who = r.ownerIn(req.Name)
	}
	end, text := &state.EndSessions{Who: who}, "ended the sessions of "+who
	switch {
	case req.Everybody && req.Name != "":
		return nil, apitypes.Errorf(apitypes.BadRequest, "specify one user or all users, not both")
	case len(who) > 256:
		return nil, apitypes.Errorf(apitypes.BadRequest, "the name is too long")
	case who == "": // to the log that means everybody
		return nil, apitypes.Errorf(apitypes.BadRequest, "%.80q does not name a user: specify a local user, a certificate name, or the name given with --as", req.Name)
	case !rights.Has(apitypes.RoleLook):
		return nil, apitypes.Errorf(apitypes.Privilege, "%s has no role in this cluster", p.Name)
	case (req.Everybody || who != own) && !rights.Has(apitypes.RoleAll):
		return nil, apitypes.Errorf(apitypes.Privilege, "ending the sessions of others needs the role all")
	case req.Everybody:
		end.Who, text = "", "ended all sessions"
	case cred.Session != "" && !rights.Has(apitypes.RoleAll): // it may have been handed to somebody else
		end.Session, text = cred.Session, "ended this session"
	case who != own:
		text = r.signedOutText(who)
	}
	return r.Record("", text, state.Command{EndSessions: end})
}

// ownerIn is the owner of sessions in a name as the audit shows it: "alice@n1 (link)",
// "deploy (certificate)" or "carol (link from root@n1)". An account's own name may have an "@" too,
// so only the name of a node is cut off.
func (s *Service) ownerIn(name string) string {
	name, _, _ = strings.Cut(name, " (")
	name = strings.TrimSpace(name)
	if at := strings.LastIndexByte(name, '@'); at >= 0 && slices.Contains(backend.KnownNodes(s.Backend), name[at+1:]) {
		return name[:at]
	}
	return name
}

// signedOutText says what a sign-out of somebody else did. Sessions begin without an entry in the
// log, so no node knows whether a name has any.
func (s *Service) signedOutText(who string) string {
	text := fmt.Sprintf("all existing sessions, links and tokens for %q are now invalid", who)
	for _, c := range s.Backend.State().Certificates {
		if c.Name == who && grant.CertificateInfo(c).State == "valid" {
			return text + "; the certificate stays valid until 'crm access revoke " + who + "'"
		}
	}
	return text + "; check the spelling of the name, because the cluster cannot verify that this user had any sessions"
}

// noteSession puts a link or token into this node's audit.
func (r *Request) noteSession(kind string, made *apitypes.SignIn, has apitypes.Rights) {
	what := fmt.Sprintf("created a %s for %s with the role %s, until %s", kind, made.Name, made.Role, made.Expires.UTC().Format(lookup.TimeFormat))
	if len(has.Resources) > 0 {
		what += "; it may operate " + strings.Join(has.Resources, ", ")
	}
	if len(has.Verbs) > 0 {
		what += "; it may run " + strings.Join(mapkeys.Sorted(has.Verbs), ", ")
	}
	r.Trail.Note(r.By, what)
}
