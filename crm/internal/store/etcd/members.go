package etcd

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// closedPort is a privileged port on which nothing listens.
const closedPort = 1

// MemberList lists the members. Clients replace their endpoints with the client URLs, so a running member has only
// URLs that work with the caller's settings.
//
// Health checks query the same URLs, and must fail if a member is down. Such a member therefore always has a URL, if
// necessary one that never accepts a connection. Without quorum the checks fail anyway, and that URL would only delay retries.
func (s *Server) MemberList(ctx context.Context, r *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	if r.Linearizable {
		if _, err := s.store.Latest(ctx); err != nil {
			return nil, err
		}
	}
	v, answer := s.store.Log.View(), &pb.MemberListResponse{Header: s.header(s.store.Store().Revision)}
	clientURLs := s.clientURLs(ctx, v)
	own := clientURLs(v.Named(v.SelfName))
	for _, m := range v.Members {
		member := &pb.Member{ID: uint64(m.ID), Name: m.Name, PeerURLs: peerURLs(m), IsLearner: !m.Voter}
		if !m.Witness {
			member.ClientURLs = clientURLs(m)
		}
		if len(member.ClientURLs) == 0 && len(own) > 0 && v.Quorum && isDown(m) {
			scheme, _, _ := strings.Cut(own[0], ":")
			member.ClientURLs = hostURL(scheme, linkHost(m, 0), closedPort)
		}
		answer.Members = append(answer.Members, member)
	}
	return answer, nil
}

func isDown(m core.MemberView) bool {
	return m.State == core.StateLost || m.Voter && m.State != core.Up
}

// clientURLs returns a function that lists a member's URLs for the caller of a request.
func (s *Server) clientURLs(ctx context.Context, v core.View) func(core.MemberView) []string {
	header, _ := ctx.Value(hostKey{}).(string)
	switch c, dialed := connectionOf(ctx), (url.URL{Scheme: "http", Host: strings.ToLower(header)}); {
	case c != nil && c.port != settings.Etcd:
		return s.networkURLs(c, dialed, v.Named(v.SelfName))
	case callerOf(ctx).Remote:
		return peerURLs
	default:
		return s.localURLs(dialed, v.Named(v.SelfName))
	}
}

// localURLs is for a caller on this machine, which can use other members only if the plain port allows this node.
func (s *Server) localURLs(dialed url.URL, self core.MemberView) func(core.MemberView) []string {
	in := s.store.Settings()
	source, _ := netip.ParseAddr(linkHost(self, 0)) // an invalid address is in no network
	forwarded := dialed.Host != "" && dialed.Hostname() != "localhost" && !slices.Contains(in.Listen, dialed.Host)
	return func(m core.MemberView) []string {
		switch e := in.EtcdPorts(); {
		case m.ID == self.ID && forwarded:
			return []string{dialed.String()}
		case m.ID == self.ID && len(in.Listen) > 0:
			return lists.Map(in.Listen, func(address string) string { return "http://" + address })
		case e.Port != 0 && e.Allows(source):
			return hostURL("http", linkHost(m, 0), e.Port)
		}
		return nil
	}
}

// networkURLs is for a caller at a port of the etcd block. This node keeps the host that the caller used, which may be
// a floating address or a proxy, so that at least one URL is known to be reachable.
func (s *Server) networkURLs(c *connection, dialed url.URL, self core.MemberView) func(core.MemberView) []string {
	e, local := s.store.Settings().EtcdPorts(), c.local.Addr()
	link := max(0, slices.IndexFunc(self.Addresses, func(address string) bool { return addrPort(address).Addr() == local }))
	names := []string{cmp.Or(dialed.Hostname(), c.serverName, local.String())}
	if c.port == settings.EtcdTLS {
		dialed.Scheme = "https"
		if pair := s.tlsFiles().Pair; pair != nil && pair.Leaf.VerifyHostname(linkHost(self, link)) != nil {
			names = append(names, pair.Leaf.DNSNames...)
		}
	}
	domain, byName := nodeDomain(self.Name, names)
	return func(m core.MemberView) []string {
		host := e.Advertised(m.Name)
		switch {
		case host != "":
		case m.ID == self.ID && dialed.Host != "":
			return []string{dialed.String()}
		case m.ID == self.ID:
			host = names[0]
		case byName:
			host = m.Name + domain
		default:
			host = linkHost(m, link)
		}
		return hostURL(dialed.Scheme, host, int(c.local.Port()))
	}
}

// nodeDomain finds a name of the form NODE, NODE.DOMAIN or *.DOMAIN, and returns the text after the node's name.
func nodeDomain(node string, names []string) (domain string, found bool) {
	node = strings.ToLower(node)
	for _, name := range names {
		if domain, wildcard := strings.CutPrefix(name, "*"); wildcard {
			name = strings.TrimSuffix(node, domain) + domain
		}
		if name == node || strings.HasPrefix(name, node+".") {
			return name[len(node):], true
		}
	}
	return "", false
}

func linkHost(m core.MemberView, link int) string {
	if len(m.Addresses) == 0 {
		return m.Name
	}
	return (&url.URL{Host: m.Addresses[min(link, len(m.Addresses)-1)]}).Hostname()
}

func hostURL(scheme, host string, port int) []string {
	return []string{(&url.URL{Scheme: scheme, Host: net.JoinHostPort(host, strconv.Itoa(port))}).String()}
}

func peerURLs(m core.MemberView) []string {
	return lists.Map(m.Addresses, func(address string) string { return "https://" + address })
}
