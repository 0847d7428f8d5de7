package zookeeper

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"slices"
	"strings"
)

// keywords are the attribute types that RFC 2253 names.
var keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// attributeSET is one component of a subject. Package asn1 requires the suffix of the name.
type attributeSET []struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// distinguishedName formats a subject as Java does, because imported ACLs contain that form. Go's own form reorders
// the attributes, lacks two keywords, and encodes the other values again.
func distinguishedName(cert *x509.Certificate) string {
	var components []attributeSET
	_, _ = asn1.Unmarshal(cert.RawSubject, &components) // the handshake has parsed the subject
	var parts []string
	for _, set := range slices.Backward(components) {
		var attributes []string
		for _, a := range set {
			text, keyword := "", keywords[a.Type.String()]
			if _, err := asn1.Unmarshal(a.Value.FullBytes, &text); err == nil && keyword != "" {
				escaped := strings.TrimPrefix(pkix.Name{CommonName: text}.String(), "CN=")
				attributes = append(attributes, keyword+"="+strings.ReplaceAll(escaped, "=", `\=`))
			} else {
				attributes = append(attributes, fmt.Sprintf("%s=#%x", a.Type, a.Value.FullBytes))
			}
		}
		parts = append(parts, strings.Join(attributes, "+"))
	}
	return strings.Join(parts, ",")
}
