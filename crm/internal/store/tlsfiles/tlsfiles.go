// Package tlsfiles loads the certificates of the store's TLS ports, and verifies the clients of these ports.
package tlsfiles

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

const maxPEMFile = 1 << 20

// Content is the organization's server certificate and client CA. After an error, the last usable content remains.
type Content struct {
	settings.TLSFiles

	Pair           *tls.Certificate
	clientCAs      *x509.CertPool
	authorities    []*x509.Certificate // of clientCAs
	pairErr, caErr error
}

// Cache avoids reading the files for each connection. The zero value is ready.
type Cache struct {
	mu      sync.Mutex
	content Content
	readAt  time.Time
	last    atomic.Pointer[Content]
}

// Get returns the content of the files as of at most a second ago.
func (c *Cache) Get(paths settings.TLSFiles) Content {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := &c.content
	if paths == f.TLSFiles && time.Since(c.readAt) < time.Second {
		return *f
	}
	if paths.ClientCAFile != f.ClientCAFile { // a CA that was removed from the configuration is no longer trusted
		f.clientCAs, f.authorities = nil, nil
	}
	f.TLSFiles, c.readAt = paths, time.Now()
	f.pairErr, f.caErr = f.loadPair(), f.loadClientCAs()
	c.last.Store(new(*f))
	return *f
}

// Last returns the previous result of [Cache.Get], which must have been called. It never waits for the disk.
func (c *Cache) Last() Content { return *c.last.Load() }

func (f *Content) loadPair() error {
	if f.CertFile == "" {
		f.Pair = nil
		return nil
	}
	cert, certErr := readPEM(f.CertFile)
	key, keyErr := readPEM(f.KeyFile)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return err
	}
	if f.Pair != nil && isCurrent(f.Pair.Leaf) && !isCurrent(pair.Leaf) {
		return fmt.Errorf("%s has expired or is not valid yet", f.CertFile)
	}
	f.Pair = &pair
	return nil
}

func isCurrent(c *x509.Certificate) bool {
	now := time.Now()
	return !now.Before(c.NotBefore) && !now.After(c.NotAfter)
}

func (f *Content) loadClientCAs() error {
	if f.ClientCAFile == "" {
		return nil
	}
	text, err := readPEM(f.ClientCAFile)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return fmt.Errorf("%s contains no PEM certificate", f.ClientCAFile)
	}
	if !pool.Equal(f.clientCAs) { // a new pool has all open connections verified again
		f.clientCAs, f.authorities = pool, nil
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			if ca, err := x509.ParseCertificate(block.Bytes); err == nil {
				f.authorities = append(f.authorities, ca)
			}
		}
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

// Faults reports the files of a block that are unusable or expire soon.
func (f Content) Faults(now time.Time, block string) (out fault.List) {
	unusable := func(setting, path string, err error, hasPrevious bool) {
		effect := "clients cannot connect"
		if hasPrevious {
			effect = "the previous version stays in use"
		}
		if err != nil {
			out = append(out, fault.Fault{Code: fault.StoreCertificate, Object: path, Text: fmt.Sprintf("cannot load the %s block's %s (%v): %s", block, setting, err, effect)})
		}
	}
	unusable("cert-file and key-file", f.CertFile, f.pairErr, f.Pair != nil)
	unusable("client-ca-file", f.ClientCAFile, f.caErr, f.clientCAs != nil)
	expiring := func(what, path string, all []*x509.Certificate) {
		// ACME clients renew when a third of the lifetime is left, so the warning starts at a sixth.
		if i := slices.IndexFunc(all, func(c *x509.Certificate) bool {
			return c.NotAfter.Sub(now) < min(c.NotAfter.Sub(c.NotBefore)/6, 30*24*time.Hour)
		}); i >= 0 {
			text := fmt.Sprintf("the %s for %s clients is not valid after %s UTC: renew %s", what, block, all[i].NotAfter.UTC().Format(time.DateTime), path)
			out = append(out, fault.Fault{Code: fault.CredentialExpiring, Object: path, Text: text})
		}
	}
	expiring("server certificate", f.CertFile, f.serverChain())
	expiring("client CA", f.ClientCAFile, f.neededAuthorities(now))
	return out
}

func (f Content) serverChain() (chain []*x509.Certificate) {
	for _, der := range cmp.Or(f.Pair, &tls.Certificate{}).Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// neededAuthorities omits the client CAs that have been renewed, and the expired ones that remain in a bundle with valid ones.
func (f Content) neededAuthorities(now time.Time) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(f.authorities), func(ca *x509.Certificate) bool {
		return slices.ContainsFunc(f.authorities, func(other *x509.Certificate) bool {
			return other.NotAfter.After(ca.NotAfter) && (bytes.Equal(other.RawSubject, ca.RawSubject) || now.After(ca.NotAfter))
		})
	})
}
