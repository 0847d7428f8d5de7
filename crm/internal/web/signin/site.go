package signin

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// The files of a site's own certificate, in Config.SiteDir.
const (
	siteCertificateFile = "cert.pem"
	siteKeyFile         = "key.pem"
)

// site is the certificate that an operator has put on this node.
type site struct {
	dir string
	log hclog.Logger

	mu   sync.Mutex
	seen string // sizes and times of the files that were read last
	cert *tls.Certificate
}

// current reads the files again when they have changed. A renewal replaces them one after
// the other, so a pair that does not fit leaves the previous one in use.
func (s *site) current() *tls.Certificate {
	s.mu.Lock()
	defer s.mu.Unlock()
	certFile, keyFile := filepath.Join(s.dir, siteCertificateFile), filepath.Join(s.dir, siteKeyFile)
	now := stamp(certFile) + stamp(keyFile)
	if now == s.seen {
		return s.cert
	}
	if s.seen = now; now == "" {
		s.cert = nil
	} else if cert, err := readPair(certFile, keyFile); err != nil {
		s.log.Error("the site's certificate is not used", "folder", s.dir, "error", err)
	} else {
		s.log.Info("the site's certificate is in use", "names", cert.Leaf.DNSNames, "addresses", cert.Leaf.IPAddresses, "expires", cert.Leaf.NotAfter)
		s.cert = &cert
	}
	return s.cert
}

func stamp(path string) string {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ""
	case err != nil:
		return err.Error()
	}
	return fmt.Sprintln(path, info.Size(), info.ModTime())
}

func readPair(certFile, keyFile string) (tls.Certificate, error) {
	cert, certErr := os.ReadFile(certFile)
	key, keyErr := os.ReadFile(keyFile)
	if err := errors.Join(certErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(api.CleanPEM(cert), api.CleanPEM(key))
}
