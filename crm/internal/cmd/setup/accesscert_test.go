package setup

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/asn1"
	"testing"

	"software.sslmate.com/src/go-pkcs12"
)

func TestTheBrowsersFileIsOneThatAppleReads(t *testing.T) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	data, err := browserFormat.Encode(key, &x509.Certificate{Raw: der}, nil, "secret")
	if err != nil {
		t.Fatal(err)
	}
	for name, oid := range map[string]asn1.ObjectIdentifier{
		"PBES2": {1, 2, 840, 113549, 1, 5, 13}, "SHA-256": {2, 16, 840, 1, 101, 3, 4, 2, 1},
		"RC2, which OpenSSL 3 refuses": {1, 2, 840, 113549, 1, 12, 1, 6},
	} {
		if encoded, _ := asn1.Marshal(oid); bytes.Contains(data, encoded) {
			t.Errorf("it uses %s", name)
		}
	}
	if got, _, err := pkcs12.Decode(data, "secret"); err != nil || !key.Equal(got) {
		t.Errorf("the key does not come back: %v", err)
	}
}
