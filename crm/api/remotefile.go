package api

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
)

// defaultPort is the cluster's, where an address names none.
const defaultPort = "7413"

// Remote is what a client needs to reach a cluster over the network.
type Remote struct {
	Servers     []string // HOST:PORT, in the order in which they are tried
	Certificate tls.Certificate
	Authority   *x509.Certificate
}

// CleanPEM undoes what editors and mail do to PEM text: a byte-order mark, other line ends,
// indentation, empty lines, and files joined without a line end.
func CleanPEM(text []byte) []byte {
	text = bytes.ReplaceAll(text, []byte("\ufeff"), nil)
	text = bytes.ReplaceAll(text, []byte("-----BEGIN "), []byte("\n-----BEGIN "))
	var out []byte
	for line := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = bytes.TrimSpace(line); len(line) > 0 {
			out = append(append(out, line...), '\n')
		}
	}
	return out
}

// ParseRemote reads a certificate file, whose parts may come in any order.
func ParseRemote(text []byte) (*Remote, error) {
	text = CleanPEM(text)
	r := &Remote{}
	var own, key []byte
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch {
		case block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "":
			return nil, errors.New("the private key is encrypted: decrypt it with 'openssl pkey'")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			key = pem.EncodeToMemory(block)
		case block.Type == "CERTIFICATE":
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("a certificate in the file is damaged: %w", err)
			}
			if cert.IsCA {
				r.Authority = cert
			} else {
				own = pem.EncodeToMemory(block)
			}
		}
	}
	var err error
	switch {
	case own == nil:
		return nil, errors.New("the file contains no client certificate in PEM format; create one with 'crm access issue'")
	case key == nil:
		return nil, errors.New("the file contains no private key: append the key that the certificate was requested with")
	case r.Authority == nil:
		return nil, errors.New("the file lacks the cluster's CA certificate: append the output of 'crm access ca'")
	}
	if r.Certificate, err = tls.X509KeyPair(own, key); err != nil {
		return nil, err
	}
	r.Servers, err = serversIn(string(text))
	return r, err
}

func serversIn(text string) ([]string, error) {
	for line := range strings.Lines(text) {
		if list, ok := strings.CutPrefix(strings.ToLower(line), apitypes.ServersLine); ok {
			return ParseServers(list)
		}
	}
	return nil, nil
}

// ParseServers reads a list such as "n1,10.0.0.12:7413,https://[fd00::3]/".
func ParseServers(list string) ([]string, error) {
	var out []string
	for word := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		address := strings.TrimSuffix(strings.TrimPrefix(word, "https://"), "/")
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			host, port = strings.Trim(address, "[]"), defaultPort
		}
		_, notIP := netip.ParseAddr(host)
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" || notIP != nil && strings.ContainsAny(host, ":/@?#") {
			return nil, fmt.Errorf("%.80q is not a node address: use HOST or HOST:PORT", word)
		}
		out = append(out, net.JoinHostPort(host, port))
	}
	return out, nil
}
