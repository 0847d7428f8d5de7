package keys

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/transfer"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

const (
	sourceTimeout = 30 * time.Second // for one request
	maxPage       = math.MaxInt32    // a larger one would not fit into any store
)

// source is how to reach the etcd of an import.
type source struct {
	authority, certificate, key string // files
	user                        string
}

// open reads the keys with a prefix from a file or a server. It connects by gRPC, since etcd's JSON API
// can be disabled and does not accept every certificate.
func (s source) open(ctx context.Context, endpoint, prefix string) (_ *transfer.Stream, done func() error, err error) {
	if isFile(endpoint) {
		return openSnapshot(endpoint, prefix)
	}
	target, secure, err := s.parse(endpoint)
	if err != nil {
		return nil, nil, err
	}
	transport := insecure.NewCredentials()
	var config *tls.Config
	if secure {
		if config, err = s.tls(); err != nil {
			return nil, nil, err
		}
		transport = credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient(target, grpc.WithTransportCredentials(transport), grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxPage)))
	if err != nil {
		return nil, nil, exit.Errorf(exit.Usage, "%.60q is not a valid address: %w", endpoint, err)
	}
	keys, err := s.fetch(ctx, conn, prefix)
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	keys.SurveyV2(func(path string) (*http.Response, error) { return s.get(ctx, target, config, path) })
	return keys, conn.Close, nil
}

func (s source) fetch(ctx context.Context, conn *grpc.ClientConn, prefix string) (*transfer.Stream, error) {
	login, err := s.logIn(ctx, conn)
	if err != nil {
		return nil, err
	}
	ctx = metadata.NewOutgoingContext(ctx, login)
	keys, err := transfer.Ranger(func(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
		defer cancel()
		page, err := pb.NewKVClient(conn).Range(ctx, r)
		return page, sourceError(err)
	}).Fetch(ctx, prefix)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
		defer cancel()
		keys.SurveyEtcd(ctx, conn)
	}
	return keys, err
}

// get sends an HTTP request to a gRPC target, without following redirects. config is nil for plain HTTP.
func (s source) get(ctx context.Context, target string, config *tls.Config, path string) (*http.Response, error) {
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	scheme, host := "http://", strings.TrimPrefix(target, "passthrough:///")
	if config != nil {
		scheme = "https://"
	}
	if socket, ok := strings.CutPrefix(target, "unix:"); ok {
		host = "localhost"
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+host+path, nil)
	if err != nil {
		return nil, err
	}
	if s.user != "" {
		request.SetBasicAuth(s.login())
	}
	client := http.Client{Transport: transport, Timeout: sourceTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return client.Do(request)
}

func (s source) login() (name, password string) {
	name, password, _ = strings.Cut(s.user, ":")
	return name, cmp.Or(password, os.Getenv("ETCDCTL_PASSWORD"))
}

// parse takes the forms of etcdctl. Without a scheme, a flag for TLS asks for TLS.
func (s source) parse(endpoint string) (target string, secure bool, err error) {
	secure = s.authority != "" || s.certificate != "" || s.key != ""
	scheme, address, ok := strings.Cut(endpoint, "://")
	if !ok {
		scheme, address = "", endpoint
	}
	address = strings.TrimSuffix(address, "/")
	switch {
	case address == "" || strings.Contains(address, ","):
		return "", false, exit.Errorf(exit.Usage, "specify one etcd member, as HOST:PORT")
	case scheme == "unix":
		return "unix:" + address, secure, nil
	case scheme == "http" && secure:
		return "", false, exit.Errorf(exit.Usage, "--cacert, --cert and --key need https:// in place of http://")
	case scheme != "" && scheme != "http" && scheme != "https" || strings.ContainsAny(address, "/@"):
		return "", false, exit.Errorf(exit.Usage, "the etcd address must be HOST:PORT, optionally preceded by http:// or https://, or unix://PATH")
	}
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(strings.Trim(address, "[]"), "2379")
	}
	return "passthrough:///" + address, secure || scheme == "https", nil
}

func (s source) tls() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.authority != "" {
		text, err := console.ReadFile(s.authority)
		if err != nil {
			return nil, err
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, exit.Errorf(exit.Data, "--cacert: %s contains no PEM certificate", s.authority)
		}
	}
	if s.certificate == "" && s.key != "" {
		return nil, exit.Errorf(exit.Usage, "--key needs --cert")
	} else if s.certificate == "" {
		return config, nil
	}
	pair, err := tls.LoadX509KeyPair(s.certificate, cmp.Or(s.key, s.certificate))
	if errors.As(err, new(*os.PathError)) {
		return nil, console.FileError(err)
	} else if err != nil {
		return nil, exit.Errorf(exit.Data, "--cert and --key: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}

// logIn returns what each request has to carry.
func (s source) logIn(ctx context.Context, conn *grpc.ClientConn) (metadata.MD, error) {
	if s.user == "" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, sourceTimeout)
	defer cancel()
	name, password := s.login()
	answer, err := pb.NewAuthClient(conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: name, Password: password})
	if errors.Is(err, rpctypes.ErrGRPCAuthNotEnabled) {
		return nil, nil
	}
	return metadata.Pairs(rpctypes.TokenFieldNameGRPC, answer.GetToken()), sourceError(err)
}

func sourceError(err error) error {
	s := status.Convert(err)
	why := plain.OneLine(s.Message())
	switch {
	case err == nil:
		return nil
	case s.Code() == codes.Canceled:
		return errors.New("interrupted")
	case errors.Is(err, rpctypes.ErrGRPCCompacted):
		return exit.Errorf(exit.Stale, "etcd has compacted the revision that was being copied: stop the applications that write to etcd, and try again")
	case s.Code() == codes.PermissionDenied, s.Code() == codes.Unauthenticated, errors.Is(err, rpctypes.ErrGRPCUserEmpty), errors.Is(err, rpctypes.ErrGRPCAuthFailed):
		return exit.Errorf(exit.NoPermission, "etcd refused the request (%.80s): check that the credentials in --user or --cert may read the keys under --prefix", why)
	}
	return exit.Errorf(exit.Unavailable, "etcd does not answer: %.200s", why)
}
