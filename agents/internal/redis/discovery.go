package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/params"
	"github.com/holdfast-ha/holdfast/agents/internal/redis/sentinel"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated/engine"
)

// DiscoveryPort is that of the sentinel.
func (Dialect) DiscoveryPort(s engine.Settings) string {
	if s.Params["sentinel-name"] == "" {
		return ""
	}
	return cmp.Or(s.Params["sentinel-port"], "26379")
}

// Listen is no more open than the server: it keeps to a restricted bind, and requires TLS if the server does.
func (d Dialect) Listen(s engine.Settings) (net.Listener, error) {
	c, address := readConfig(s).values, s.Address
	if listens(c["bind"], "") {
		address = ""
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(address, d.DiscoveryPort(s)))
	if err != nil || c["port"] != "0" {
		return listener, err
	}
	return tls.NewListener(listener, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		config, err := loadTLS(c) // for each client, because certificates are renewed
		if err == nil && !slices.Contains([]string{"no", "optional"}, strings.ToLower(c["tls-auth-clients"])) {
			config.ClientAuth, config.ClientCAs = tls.RequireAndVerifyClientCert, config.RootCAs
		}
		return config, err
	}}), nil
}

// Serve runs the sentinel.
func (d Dialect) Serve(ctx context.Context, listener net.Listener, look func() (engine.Settings, []engine.Member)) {
	sentinel.Serve(ctx, listener, func() sentinel.View {
		s, members := look()
		v := sentinel.View{Name: s.Params["sentinel-name"], Port: d.DiscoveryPort(s), ServerPort: s.Port, Passwords: sentinelPasswords(s)}
		for _, m := range members {
			if server := (sentinel.Node{Address: m.Address, Up: m.Serves}); m.Primary {
				v.Primary = server
			} else if !m.Hidden {
				v.Replicas = append(v.Replicas, server)
			}
			if self := (sentinel.Node{Address: m.Address, Up: m.Online}); m.Name == s.Node {
				v.Self = self
			} else {
				v.Peers = append(v.Peers, self)
			}
		}
		return v
	})
}

func sentinelPasswords(s engine.Settings) []string {
	r := params.Reader{Values: s.Params}
	switch own, old := s.Params["sentinel-password"], s.Params[engine.OldPassword]; {
	case !r.Bool("sentinel-auth", true):
		return nil
	case own != "":
		return []string{own}
	case old != "":
		return []string{s.Password, old}
	}
	return []string{s.Password}
}
