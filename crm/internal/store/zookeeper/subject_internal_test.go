package zookeeper

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"
)

// The expected text is the result of Java's X500Principal.getName for the same subject.
func TestASubjectIsFormattedAsInJava(t *testing.T) {
	subject, err := asn1.Marshal(pkix.RDNSequence{
		{{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}, Value: "com"}},
		{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: "a=b"}},
		{{Type: asn1.ObjectIdentifier{2, 5, 4, 10}, Value: "Müller, Inc."}},
		{{Type: asn1.ObjectIdentifier{2, 5, 4, 5}, Value: "42"}},
	})
	const want = `2.5.4.5=#13023432,O=Müller\, Inc.,CN=a\=b,DC=com`
	if got := distinguishedName(&x509.Certificate{RawSubject: subject}); err != nil || got != want {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}
