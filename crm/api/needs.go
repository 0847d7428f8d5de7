package api

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// need is what one request asks of a person's rights: a role, or a right on one object.
type need struct {
	role     Role
	resource string // the right to operate it is enough
	named    string // so is an acl_role whose operate names this job
	verb     string // and so is this command, such as "resource stop",
	object   string // on this object
	because  string // why the role is higher than the route's usual one

	or func(Rights) bool // another way to meet it; may be nil
}

func (n need) metBy(r Rights) bool {
	objects := r.Verbs[n.verb]
	each := !slices.ContainsFunc(strings.Split(n.object, ","), func(one string) bool { return !slices.Contains(objects, one) }) // of several nodes
	return r.Has(n.role) || n.resource != "" && r.MayOperate(n.resource) || n.named != "" && slices.Contains(r.Resources, n.named) || slices.Contains(objects, rights.Every) || each ||
		n.or != nil && n.or(r)
}

// refusal says what is lacking, and who can grant it.
func (n need) refusal(p Person, has Rights) *Error {
	text := "this needs the role " + string(n.role)
	if n.resource != "" {
		text += " (or permission to operate " + plain.Line(n.resource, 80) + ")"
	}
	if n.named != "" {
		text += " (or an acl_role with operate = [" + plain.Line(n.named, 80) + "])"
	}
	if n.because != "" {
		text += ", because " + n.because
	}
	holds := "no role"
	if has.Role != "" {
		holds = "the role " + string(has.Role)
	} else if has.Site {
		holds = "the role site"
	}
	if has.Role == "" && p.User == "" && len(p.Roles) > 0 {
		return apitypes.Errorf(Privilege, "%s; %s has the role %s, which grants nothing unless the configuration has enable-acl = true and an acl_role block of that name",
			text, plain.OneLine(p.Name), plain.OneLine(strings.Join(p.Roles, ", ")))
	}
	how := "in an acl_user or acl_group block"
	switch {
	case p.AtMost != "" && !(Rights{Role: p.AtMost}).Has(n.role):
		how = "with a new link: the current link is limited to " + string(p.AtMost)
	case p.User == "":
		how = "with a new certificate or link"
	}
	e := apitypes.Refuse(Privilege, finding.New(grant.Lacking, finding.Refuse, "%s; %s has %s", text, plain.OneLine(p.Name), holds))
	e.Message += ". Root, or anybody with the role all, can grant it " + how
	return e
}

// A dry run of what needs the role operate is open to all who may look: see service.permit.

func nodeNeed(r *http.Request) need {
	verb := r.PathValue("verb")
	if verb != "fence" && verb != "confirm-off" {
		return need{role: RoleOperate, verb: "node " + verb, object: r.PathValue("node")}
	}
	if dryRun(r) {
		return need{role: RoleLook}
	}
	return need{role: RoleAll}
}

func maintenanceNeed(*http.Request) need {
	return need{role: RoleOperate, verb: "cluster maintenance"}
}

// namedNeed is for routes that act on nothing but the resource in their path.
func namedNeed(r *http.Request) need {
	return need{role: RoleOperate, resource: r.PathValue("rsc")}
}

func (s *Server) resourceNeed(r *http.Request) need {
	name, verb := r.PathValue("rsc"), r.PathValue("verb")
	if name == "-" {
		return need{role: RoleOperate, because: "the request affects all resources"}
	}
	n := need{role: RoleOperate, resource: name, verb: "resource " + verb, object: name}
	if slices.Contains(rights.PlacingVerbs, verb) {
		for _, top := range s.backend.State().Config.Policy.Resources {
			if top.ID != name && state.Descendants(&top)[name] {
				n.resource, n.object, n.because = top.ID, top.ID, name+" is a part of "+top.ID+", so the request affects all members"
			}
		}
	}
	return n
}

func planNeed(r *http.Request) need {
	if c, ok := peek[Candidate](r); ok && c.Unchanged {
		return need{role: RoleLook}
	}
	return need{role: RoleConfigure}
}

func historyNeed(r *http.Request) need {
	if r.URL.Query().Has("versions") {
		return need{role: RoleConfigure, because: "the configuration text may contain passwords"}
	}
	return need{role: RoleLook}
}

func stateNeed(r *http.Request) need {
	if r.URL.Query().Has(asAllowed) {
		return need{role: RoleLook}
	}
	return need{role: RoleConfigure, because: "parameters may hold passwords"}
}

// agentNeed keeps the daemon from reading a file of the caller's choice as an init script.
func agentNeed(r *http.Request) need {
	if strings.Contains(r.PathValue("agent"), "/") {
		return need{role: RoleConfigure, because: "the agent is specified as a file path"}
	}
	return need{role: RoleLook}
}

// configNeed keeps who may only configure from granting rights. The log takes a commit only if
// its base is in force, so the comparison holds if it is with that very version.
func (s *Server) configNeed(r *http.Request) need {
	p, _ := PersonOf(r.Context())
	if !s.RightsOf(p).Has(RoleConfigure) {
		return need{role: RoleConfigure}
	}
	c, ok := peek[Candidate](r)
	if !ok {
		return need{role: RoleConfigure} // the handler refuses it
	}
	now := s.backend.State().Config
	if c.Base > now.Version {
		_ = s.backend.Sync(r.Context()) // without a leader the commit fails anyway
		now = s.backend.State().Config
	}
	if c.Base > now.Version {
		return need{role: RoleAll, because: "cannot check whether the change grants permissions, because it is based on a configuration version that this node does not have"}
	}
	set, err := config.FixVariables(apitypes.SetOf(c.Documents), c.Variables)
	if err != nil {
		set = apitypes.SetOf(c.Documents) // the handler refuses it if it has variables
	}
	next, found := config.Decode(set, config.Options{NoLints: true, Former: func(string, string) bool { return true }}) // as the text in force is read
	if c.Base == now.Version && next.Cluster.NoRemoteAccess != now.Cluster.NoRemoteAccess {
		return need{role: RoleAll, because: "it changes remote-access, on which all certificates, links and tokens depend"}
	}
	if c.Base == now.Version && grant.Differs(grant.DecodeStored(now.Documents), next) {
		n := need{role: RoleAll, because: "it changes enable-acl or an acl block"}
		if found.HasErrors() {
			n.because += ", or has errors that prevent reading those settings ('crm validate' shows errors)"
		}
		return n
	}
	return need{role: RoleConfigure}
}

// peek reads a request's body as its handler will, and leaves it to be read again.
func peek[T any](r *http.Request) (value T, ok bool) {
	var seen bytes.Buffer
	body := r.Body
	r.Body = io.NopCloser(io.TeeReader(body, &seen))
	err := decode(r, &value)
	r.Body = io.NopCloser(io.MultiReader(&seen, body))
	return value, err == nil
}
