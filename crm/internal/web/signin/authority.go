package signin

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// backdate allows for clients whose clock is behind.
const backdate = 24 * time.Hour

// authority signs the certificates that browsers see. They accept no Ed25519, so its key is
// an ECDSA key, derived from the key of the cluster's authority.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate // names the issuer when signing; clients get that of certificateFor
}

func newAuthority(id *identity.Identity) (*authority, error) {
	key, err := deriveKey(id.DeriveSecret, "authority")
	if err != nil {
		return nil, err
	}
	a := &authority{key: key}
	der, err := a.selfSigned(pkix.Name{CommonName: fmt.Sprintf("Holdfast %.40s %.8s", id.ClusterName(), id.ClusterID())}, nil)
	if err != nil {
		return nil, err
	}
	a.cert, err = x509.ParseCertificate(der)
	return a, err
}

func deriveKey(derive func(string) ([]byte, error), purpose string) (*ecdsa.PrivateKey, error) {
	for try := 0; ; try++ {
		secret, err := derive(fmt.Sprintf("holdfast https %s %d", purpose, try))
		if err != nil {
			return nil, err
		}
		if key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), secret); err == nil || try == 3 { // one in 2^32 is no key
			return key, err
		}
	}
}

// certificateFor returns the authority's certificate as PEM, valid for these hosts and no others.
// Clients find an authority by name and key, so one that was printed for other hosts stays
// valid for those.
func (a *authority) certificateFor(hosts []string) ([]byte, error) {
	der, err := a.selfSigned(a.cert.Subject, hosts)
	return certificatePEM(der), err
}

// selfSigned gives the same bytes on every node, so that people can compare fingerprints.
func (a *authority) selfSigned(subject pkix.Name, hosts []string) ([]byte, error) {
	hosts = slices.Compact(slices.Sorted(slices.Values(append([]string{api.ServerName}, hosts...))))
	template := &x509.Certificate{
		SerialNumber: serialOf(strings.Join(hosts, " ")), Subject: subject,
		NotBefore: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC),
		KeyUsage: x509.KeyUsageCertSign, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true, IsCA: true, MaxPathLenZero: true,
		PermittedDNSDomainsCritical: true, PermittedEmailAddresses: []string{api.ServerName}, PermittedURIDomains: []string{api.ServerName},
	}
	for _, host := range hosts {
		if ip, err := netip.ParseAddr(host); err == nil {
			template.PermittedIPRanges = append(template.PermittedIPRanges, &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(ip.BitLen(), ip.BitLen())})
		} else {
			template.PermittedDNSDomains = append(template.PermittedDNSDomains, host)
		}
	}
	return x509.CreateCertificate(nil, template, template, a.key.Public(), a.key) // without randomness: RFC 6979
}

// signServer returns a certificate for one host. A second name could lie outside of the
// constraints that a client has, and would void the first. holder tells keys apart; it is "" for
// the one that all voters share.
func (a *authority) signServer(host, holder string, key crypto.PublicKey, from time.Time) ([]byte, error) {
	template := leaf("Holdfast node", x509.ExtKeyUsageServerAuth, from, from.Add(serverLifetime))
	template.SerialNumber = serialOf(fmt.Sprint(host, "@", from.Unix()) + holder)
	if ip, err := netip.ParseAddr(host); err == nil {
		template.IPAddresses = []net.IP{ip.AsSlice()}
	} else {
		template.DNSNames = []string{host}
	}
	return x509.CreateCertificate(nil, template, a.cert, key, a.key)
}

func (a *authority) signClient(name string, key crypto.PublicKey, expires time.Time) ([]byte, error) {
	return x509.CreateCertificate(rand.Reader, leaf(name, x509.ExtKeyUsageClientAuth, time.Now(), expires), a.cert, key, a.key)
}

// serialOf differs for different contents, since no two certificates of an issuer may share one.
func serialOf(content string) *big.Int {
	sum := sha256.Sum256([]byte(content))
	return new(big.Int).SetBytes(sum[:16])
}

func leaf(name string, use x509.ExtKeyUsage, from, expires time.Time) *x509.Certificate {
	return &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: from.Add(-backdate), NotAfter: expires,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{use}, BasicConstraintsValid: true,
	}
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
