package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// SiteNodes returns count nodes for each site, named after it: a1, a2, b1, b2.
func SiteNodes(sites []string, count int) (nodes []Node, err error) {
	for i, site := range sites {
		switch {
		case !goodName().MatchString(site) || site[0] < 'a':
			return nil, fmt.Errorf("%q is not a valid site name: use up to 31 lowercase letters, digits and dashes, and begin with a letter", site)
		case slices.Contains(sites[:i], site):
			return nil, fmt.Errorf("site %s is specified twice", site)
		}
		for n := range count {
			nodes = append(nodes, Node{Name: site + strconv.Itoa(n+1), Site: site})
		}
	}
	for _, site := range sites {
		if site == hosts.Client || slices.ContainsFunc(nodes, func(n Node) bool { return n.Name == site }) {
			return nil, fmt.Errorf("site %s has the name of a host: choose another name", site)
		}
	}
	if len(sites) < 2 {
		return nil, errors.New("specify at least two sites, such as a,b")
	}
	return nodes, nil
}

// sites returns the names of the sites. A lab without sites has one site whose name is empty.
func (o *Options) sites() []string {
	return slices.Compact(lists.Map(o.Nodes, func(n Node) string { return n.Site }))
}

// siteOf returns the site of a host, or "" if it has none.
func (o *Options) siteOf(host string) string {
	for _, n := range o.Nodes {
		if n.Name == host {
			return n.Site
		}
	}
	return ""
}

// clusterOf returns the name of a host's cluster.
func (o *Options) clusterOf(host string) string { return cmp.Or(o.siteOf(host), o.Cluster) }

// hostsAt returns the hosts that form the cluster of a site.
func (k *keeper) hostsAt(site string) []string {
	return lists.Filter(k.lab.Hosts(), func(name string) bool { return k.options.siteOf(name) == site })
}

func (s *Status) isSite(name string) bool {
	return slices.Contains(s.Sites, name)
}

// Expand replaces the names of sites with the names of their hosts.
func (s *Status) Expand(names ...string) (expanded []string) {
	for _, name := range names {
		if !s.isSite(name) {
			expanded = append(expanded, name)
			continue
		}
		for _, h := range s.Hosts {
			if h.Site == name {
				expanded = append(expanded, h.Name)
			}
		}
	}
	return expanded
}

// rewire returns the wires after a cut or a heal. A site is cut off from the other sites by default.
// Its nodes still reach each other, and the client can still test whether it serves requests.
func (s *Status) rewire(w wires, c Change, links []int, loss int) wires {
	for _, name := range c.Hosts {
		own, others := s.Expand(name), s.Expand(c.From...)
		if len(others) == 0 {
			others = lists.Map(s.Hosts, func(h Host) string { return h.Name })
		}
		if s.isSite(name) && c.Verb == Cut {
			others = slices.DeleteFunc(others, func(host string) bool {
				return slices.Contains(own, host) || host == hosts.Client && len(c.From) == 0
			})
		}
		w = w.cut(own, others, links, loss, c.OneWay)
	}
	return w
}

// checkSite verifies the site that a command for one cluster was given.
func (s *Status) checkSite(site string) error {
	switch {
	case site == "" && len(s.Sites) > 0:
		return fail(api.BadRequest, "lab %s has the sites %s: choose one with --site", s.Name, list(s.Sites))
	case site != "" && !s.isSite(site):
		return fail(api.NoSuch, "there is no site %q in lab %s: see 'crm lab status'", site, s.Name)
	}
	return nil
}

// sitePower is the power switch of one site. It cannot switch the hosts of other sites.
type sitePower struct {
	all   hostagent.Power
	hosts []string
}

// powerFor returns the power switch that a host's fence agent reaches.
func (k *keeper) powerFor(host string) hostagent.Power {
	if site := k.options.siteOf(host); site != "" {
		return sitePower{k.fence, k.hostsAt(site)}
	}
	return k.fence
}

func (p sitePower) check(host string) error {
	if !slices.Contains(p.hosts, host) {
		return fmt.Errorf("there is no host %q at this site: the hosts are %s", host, list(p.hosts))
	}
	return nil
}

// Off implements hostagent.Power.
func (p sitePower) Off(ctx context.Context, host string) error {
	if err := p.check(host); err != nil {
		return err
	}
	return p.all.Off(ctx, host)
}

// On implements hostagent.Power.
func (p sitePower) On(ctx context.Context, host string) error {
	if err := p.check(host); err != nil {
		return err
	}
	return p.all.On(ctx, host)
}

// Status implements hostagent.Power.
func (p sitePower) Status(ctx context.Context, host string) (bool, error) {
	if err := p.check(host); err != nil {
		return false, err
	}
	return p.all.Status(ctx, host)
}

// List implements hostagent.Power.
func (p sitePower) List(context.Context) ([]string, error) { return p.hosts, nil }
