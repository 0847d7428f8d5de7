package api

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/access/grant"
	"github.com/holdfast-ha/holdfast/crm/internal/access/refusals"
	"github.com/holdfast-ha/holdfast/crm/internal/access/rights"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// WitnessBackend is what the API asks of the daemon of a witness.
type WitnessBackend interface {
	// Votes are the clusters that it is a member of, by name.
	Votes() []Vote
	// Join makes it a member of one more cluster.
	Join(ctx context.Context, req WitnessJoin) (*Vote, error)
	// Leave takes it out of the cluster of that id. With force its files are
	// given up also where the cluster does not answer.
	Leave(ctx context.Context, id string, force bool) error
}

// Vote is a witness's part in one cluster.
type Vote struct {
	Cluster   string   `json:"cluster"`
	ID        string   `json:"id"`
	Name      string   `json:"name"` // of the witness, in that cluster
	Addresses []string `json:"addresses"`
	Nodes     int      `json:"nodes"`
	Up        int      `json:"up"` // nodes that are heard now
	Leader    string   `json:"leader,omitempty"`
	Quorum    bool     `json:"quorum"`
	Votes     bool     `json:"votes"` // the number of voting nodes is even now
	Problem   string   `json:"problem,omitempty"`
}

// WitnessJoin is what a witness needs to know to join a cluster.
type WitnessJoin struct {
	Token     string   `json:"token"`
	Name      string   `json:"name"`
	Addresses []string `json:"addresses"`
}

// WitnessServer answers requests for the daemon of a witness.
type WitnessServer struct {
	service
	backend WitnessBackend
}

// NewWitnessServer makes a server that listens nowhere yet. self names the machine.
func NewWitnessServer(self string, b WitnessBackend, log hclog.Logger) *WitnessServer {
	s := &WitnessServer{backend: b}
	s.rights = func(p Person) Rights { return grant.In(rights.Table{}, p) }
	s.refusals = refusals.Open("", log)
	root := access{role: RoleAll}
	s.open(self, []route{
		{"GET /v1/witness", root, s.answer(s.getVotes)},
		{"POST /v1/witness", root, s.answer(s.postVote)},
		{"DELETE /v1/witness/{id}", root, s.answer(s.deleteVote)},
	}, log)
	return s
}

func (s *WitnessServer) getVotes(*http.Request) (any, error) { return s.backend.Votes(), nil }

func (s *WitnessServer) postVote(r *http.Request) (any, error) {
	var req WitnessJoin
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	return s.backend.Join(r.Context(), req)
}

func (s *WitnessServer) deleteVote(r *http.Request) (any, error) {
	which := r.PathValue("id")
	v, err := findVote(s.backend.Votes(), which)
	if err != nil {
		return nil, err
	}
	if err := s.backend.Leave(r.Context(), v.ID, r.URL.Query().Get("force") != ""); err != nil {
		return nil, err
	}
	s.log.Info("this witness left a cluster", "author", author(r.Context()), "cluster", v.Cluster, "id", v.ID)
	return &Change{Changed: true, Text: "witness " + v.Name + " left cluster " + v.Cluster, Object: v.ID}, nil
}

// findVote takes a cluster's name, its id, or the beginning of that.
func findVote(votes []Vote, which string) (Vote, error) {
	var found []Vote
	for _, v := range votes {
		if v.ID == which {
			return v, nil
		}
		if v.Cluster == which || len(which) >= 4 && strings.HasPrefix(v.ID, which) {
			found = append(found, v)
		}
	}
	switch len(found) {
	case 0:
		return Vote{}, apitypes.Errorf(NoSuch, "this machine is not a witness of cluster %s", which)
	case 1:
		return found[0], nil
	}
	return Vote{}, apitypes.Errorf(BadRequest, "%s is the name of %d clusters: specify one by its id, such as %s", which, len(found), found[0].ID)
}

// NewWitnessClient makes a client for the socket of a witness's daemon.
func NewWitnessClient(socket string) *Client {
	c := NewClient(socket)
	c.advice = "no witness runs on this machine (no answer at %s): run 'systemctl start holdfast-witness', or set one up with 'crm witness join'"
	return c
}

// Votes are the clusters that the witness behind the socket is a member of.
func (c *Client) Votes(ctx context.Context) ([]Vote, error) {
	return list[Vote](ctx, c, http.MethodGet, "witness", nil)
}

// JoinAsWitness makes that machine a witness of one more cluster.
func (c *Client) JoinAsWitness(ctx context.Context, req WitnessJoin) (*Vote, error) {
	return call[Vote](ctx, c, http.MethodPost, "witness", req)
}

// EndWitness takes it out of a cluster, by name or id.
func (c *Client) EndWitness(ctx context.Context, which string, force bool) (*Change, error) {
	path := "witness/" + url.PathEscape(which)
	if force {
		path += "?force=yes"
	}
	return call[Change](ctx, c, http.MethodDelete, path, nil)
}
