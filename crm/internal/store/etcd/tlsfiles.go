package etcd

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
)

const maxPEMFile = 1 << 20

// tlsFiles is the site's server certificate and client CA. After an error, the last usable content remains.
type tlsFiles struct {
	certFile, keyFile, caFile string

	pair           *tls.Certificate
	clientCAs      *x509.CertPool
	pairErr, caErr error
}

// tlsFileCache avoids reading the files for each connection.
type tlsFileCache struct {
	sync.Mutex
	tlsFiles
	readAt time.Time
}

// tlsFiles returns the content of the configured files as of at most a second ago.
func (s *Server) tlsFiles() tlsFiles {
	f := &s.files
	f.Lock()
	defer f.Unlock()
	e := s.store.Settings().EtcdPorts()
	if e.CertFile == f.certFile && e.KeyFile == f.keyFile && e.ClientCAFile == f.caFile && time.Since(f.readAt) < time.Second {
		return f.tlsFiles
	}
	if e.ClientCAFile != f.caFile { // a CA that was removed from the configuration is no longer trusted
		f.clientCAs = nil
	}
	f.certFile, f.keyFile, f.caFile, f.readAt = e.CertFile, e.KeyFile, e.ClientCAFile, time.Now()
	f.pairErr, f.caErr = f.loadPair(), f.loadClientCAs()
	return f.tlsFiles
}

func (f *tlsFiles) loadPair() error {
	if f.certFile == "" {
		f.pair = nil
		return nil
	}
	cert, certErr := readPEM(f.certFile)
	key, keyErr := readPEM(f.keyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return err
	}
	if f.pair != nil && isCurrent(f.pair.Leaf) && !isCurrent(pair.Leaf) {
		return fmt.Errorf("%s has expired or is not valid yet", f.certFile)
	}
	f.pair = &pair
	return nil
}

func isCurrent(c *x509.Certificate) bool {
	now := time.Now()
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

func (f *tlsFiles) loadClientCAs() error {
	if f.caFile == "" {
		return nil
	}
	text, err := readPEM(f.caFile)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return fmt.Errorf("%s contains no PEM certificate", f.caFile)
	}
	if !pool.Equal(f.clientCAs) { // a new pool has all open connections verified again
		f.clientCAs = pool
	}
	return nil
}

// readPEM refuses a file with a damaged block, which the standard library would skip silently.
func readPEM(path string) ([]byte, error) {
	if info, err := os.Stat(path); err == nil && (!info.Mode().IsRegular() || info.Size() > maxPEMFile) {
		return nil, fmt.Errorf("%s is not a regular file of at most 1 MiB", path)
	}
	text, err := os.ReadFile(path)
	text = bytes.ReplaceAll(text, []byte("\ufeff"), nil) // a bundle has one for each file that was concatenated
	unread := bytes.Count(text, []byte("-----BEGIN "))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		unread--
	}
	if unread > 0 {
		return nil, fmt.Errorf("%s has a truncated or damaged PEM block", path)
	}
	return text, err
}

// CertificateFaults reads the files of the TLS port, and reports those that are unusable or expire soon.
func (s *Server) CertificateFaults(now time.Time) (out fault.List) {
	f := s.tlsFiles()
	unusable := func(setting, path string, err error, hasPrevious bool) {
		effect := "clients cannot connect"
		if hasPrevious {
			effect = "the previous version stays in use"
		}
		if err != nil {
			out = append(out, fault.Fault{Code: fault.StoreCertificate, Object: path, Text: fmt.Sprintf("cannot load the etcd block's %s (%v): %s", setting, err, effect)})
		}
	}
	unusable("cert-file and key-file", f.certFile, f.pairErr, f.pair != nil)
	unusable("client-ca-file", f.caFile, f.caErr, f.clientCAs != nil)
	if f.pair == nil {
		return out
	}
	// ACME clients renew when a third of the lifetime is left, so the warning starts at a sixth.
	if leaf := f.pair.Leaf; leaf.NotAfter.Sub(now) < min(leaf.NotAfter.Sub(leaf.NotBefore)/6, 30*24*time.Hour) {
		text := fmt.Sprintf("the server certificate for etcd clients is not valid after %s UTC: renew %s", leaf.NotAfter.UTC().Format(time.DateTime), f.certFile)
		out = append(out, fault.Fault{Code: fault.CredentialExpiring, Object: f.certFile, Text: text})
	}
	return out
}
