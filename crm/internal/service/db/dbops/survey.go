package dbops

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/ops"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/parallel"
)

// readingLimit is how long a node has to report its server's position.
const readingLimit = 3 * time.Second

// surveyed is a database with what its servers and the other site say now.
type surveyed struct {
	apitypes.Database
	db.Survey
	primary string          // the node of the promoted instance, or ""
	sites   *apitypes.Sites // nil unless a second site has the database
}

// Databases describes the databases of the built-in agents, with positions that their servers report now.
func Databases(r *ops.Request, status *apitypes.Status) []apitypes.Database {
	return parallel.Map(builtInDatabases(r, status), func(d apitypes.Database) apitypes.Database { return surveyDatabase(r, d).Database })
}

func builtInDatabases(r *ops.Request, status *apitypes.Status) []apitypes.Database {
	config := r.Backend.State().Config.Policy
	return lists.Filter(status.Databases, func(d apitypes.Database) bool {
		return db.KeepsRecord(state.FindResource(config, d.Resource))
	})
}

// ReadDatabase answers another member's question about this node's data.
func ReadDatabase(r *ops.Request, name string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	return readOn(r, r.Backend.Self(), name, req)
}

func readOn(r *ops.Request, node, name string, req apitypes.ReadingRequest) (*datagate.Reading, error) {
	service := backend.ServicesOf(r.Backend).Databases
	if service == nil {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "this daemon cannot query database servers")
	}
	if n := r.Backend.State().Nodes[node]; node != r.Backend.Self() && (n == nil || n.Phase != state.PhaseMember) {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "the node is offline")
	}
	ctx, cancel := context.WithTimeout(r.Ctx, readingLimit)
	defer cancel()
	return service.ReadDatabase(ctx, node, name, req)
}

func surveyDatabase(r *ops.Request, d apitypes.Database) surveyed {
	st, services := r.Backend.State(), backend.ServicesOf(r.Backend)
	s := surveyed{Database: d}
	s.Instances = slices.Clone(d.Instances)
	s.Covers = func(a, b datagate.Reading) bool {
		return services.Databases != nil && services.Databases.Covers(d.Resource, a, b)
	}
	ask := func(i apitypes.Instance) db.Copy {
		c := db.Copy{Node: i.Node}
		c.Held, _ = db.HeldOn(st, d.Resource, i.Node)
		if reading, err := readOn(r, i.Node, d.Resource, apitypes.ReadingRequest{}); err != nil {
			c.Error = err.Error()
		} else {
			c.Reading = *reading
		}
		return c
	}
	s.Copies = parallel.Map(s.Instances, ask)
	for n := range s.Instances {
		i := &s.Instances[n]
		if i.Role == apitypes.Primary && i.State != apitypes.InstanceUnknown {
			if s.primary = i.Node; s.Copies[n].Error == "" {
				s.Copies[n] = ask(*i) // again, so that no replica seems to be ahead of it
			}
		}
		if i.Position = s.Copies[n].Where(); i.Position == "" {
			i.PositionError = s.Copies[n].Error
		}
	}
	if services.Sites != nil && slices.Contains(st.SiteDatabases(), d.Resource) {
		s.addOtherSite(services.Sites.Status(r.Ctx))
	}
	return s
}

func (s *surveyed) addOtherSite(sites *apitypes.Sites, err error) {
	if err != nil {
		s.OtherSite = "the other site may have newer data: " + err.Error()
		return
	}
	other := db.Copy{Node: "site " + sites.Other.Name, Error: sites.Error}
	if newest, known := sites.Other.Databases[s.Resource].Newest(); known && sites.Error == "" {
		other.Position = newest.String()
	}
	s.sites, s.OtherSite = sites, other.String()
}

// Lags answers another member about the replicas of a primary that runs here. Any other resource has none.
func Lags(r *ops.Request, name string) (apitypes.Lags, error) {
	if st := r.Backend.State(); state.FindResource(st.Config.Policy, name) == nil {
		return nil, backend.NoResource(st, name)
	}
	if lags := backend.LagsOf(r.Backend, name, r.Backend.Self()); lags != nil {
		return lags, nil
	}
	return apitypes.Lags{}, nil
}
