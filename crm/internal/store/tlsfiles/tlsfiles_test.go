package tlsfiles

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

func TestEveryNeededCertificateIsWatchedForExpiry(t *testing.T) {
	now, key := time.Now(), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	lasting := func(name string, days int) []byte {
		c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: now.AddDate(-1, 0, 0), NotAfter: now.AddDate(0, 0, days)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}
	for name, c := range map[string]struct {
		chain, authorities [][]byte
		want               int
	}{
		"an intermediate":        {[][]byte{lasting("server", 300), lasting("a", 2)}, [][]byte{lasting("a", 300)}, 1},
		"the only CA":            {nil, [][]byte{lasting("a", -2)}, 1},
		"one of two CAs":         {nil, [][]byte{lasting("b", 300), lasting("a", 2)}, 1},
		"a renewed CA":           {nil, [][]byte{lasting("a", 2), lasting("a", 300)}, 0},
		"a leftover in a bundle": {nil, [][]byte{lasting("a", -2), lasting("b", 300)}, 0},
	} {
		var text []byte
		for _, der := range c.authorities {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
		}
		path := filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
		files := new(Cache).Get(settings.TLSFiles{ClientCAFile: path})
		files.Pair = &tls.Certificate{Certificate: c.chain}
		if got := files.Faults(now, "zookeeper"); len(got) != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
