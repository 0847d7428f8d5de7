package check

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

var recordTypes = map[string]dnsmessage.Type{
	"A": dnsmessage.TypeA, "AAAA": dnsmessage.TypeAAAA, "CNAME": dnsmessage.TypeCNAME, "MX": dnsmessage.TypeMX, "NS": dnsmessage.TypeNS,
	"PTR": dnsmessage.TypePTR, "SOA": dnsmessage.TypeSOA, "SRV": dnsmessage.TypeSRV, "TXT": dnsmessage.TypeTXT,
}

var errTruncated = errors.New("the answer is truncated")

// askDNS asks by UDP, and again by TCP if the answer was truncated (RFC 7766, section 5).
func (c Check) askDNS(ctx context.Context, t Target) (string, error) {
	name, err := dnsmessage.NewName(c.name)
	if err != nil {
		return "", unable{err}
	}
	id := uint16(rand.Uint32())
	query, err := (&dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: name, Type: recordTypes[c.record], Class: dnsmessage.ClassINET}},
	}).Pack()
	if err != nil {
		return "", unable{err}
	}
	text, err := converse(ctx, "udp", t, func(conn net.Conn) (string, error) { return c.byDatagram(conn, query, id) })
	if !errors.Is(err, errTruncated) {
		return text, err
	}
	return converse(ctx, "tcp", t, func(conn net.Conn) (string, error) { return c.byStream(conn, query) })
}

func (c Check) byDatagram(conn net.Conn, query []byte, id uint16) (string, error) {
	if _, err := conn.Write(query); err != nil {
		return "", err
	}
	packet := make([]byte, 4096)
	for {
		n, err := conn.Read(packet)
		if err != nil {
			return "", err
		}
		switch head, err := new(dnsmessage.Parser).Start(packet[:n]); {
		case err != nil || head.ID != id || !head.Response: // not the answer to this question
		case head.Truncated:
			return "", errTruncated
		default:
			return c.judgeRecords(packet[:n])
		}
	}
}

func (c Check) byStream(conn net.Conn, query []byte) (string, error) {
	if _, err := conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(query))), query...)); err != nil {
		return "", err
	}
	var size uint16
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return "", err
	}
	packet := make([]byte, size)
	if _, err := io.ReadFull(conn, packet); err != nil {
		return "", err
	}
	return c.judgeRecords(packet)
}

// judgeRecords wants at least one record of the type, and the expected one among them.
func (c Check) judgeRecords(packet []byte) (string, error) {
	var m dnsmessage.Message
	if err := m.Unpack(packet); err != nil {
		return "", fmt.Errorf("the answer is not a DNS message: %w", err)
	}
	if m.RCode != dnsmessage.RCodeSuccess {
		names := map[dnsmessage.RCode]string{1: "FORMERR", 2: "SERVFAIL", 3: "NXDOMAIN", 4: "NOTIMP", 5: "REFUSED"}
		if name := names[m.RCode]; name != "" {
			return "", errors.New(name)
		}
		return "", fmt.Errorf("response code %d", m.RCode)
	}
	var values []string
	for _, r := range m.Answers {
		if r.Header.Type == recordTypes[c.record] {
			values = append(values, recordValue(r.Body))
		}
	}
	text := strings.Join(values, ", ")
	switch {
	case len(values) == 0:
		return "", fmt.Errorf("no record of type %s", c.record)
	case c.expect != "" && !slices.ContainsFunc(values, func(v string) bool { return spelling(v) == spelling(c.expect) }):
		return "", fmt.Errorf("%s instead of %s", text, c.expect)
	}
	return text, nil
}

// recordValue is the address, name or text that a record points to.
func recordValue(body dnsmessage.ResourceBody) string {
	switch r := body.(type) {
	case *dnsmessage.AResource:
		return netip.AddrFrom4(r.A).String()
	case *dnsmessage.AAAAResource:
		return netip.AddrFrom16(r.AAAA).String()
	case *dnsmessage.CNAMEResource:
		return r.CNAME.String()
	case *dnsmessage.MXResource:
		return r.MX.String()
	case *dnsmessage.NSResource:
		return r.NS.String()
	case *dnsmessage.PTRResource:
		return r.PTR.String()
	case *dnsmessage.SOAResource:
		return r.NS.String()
	case *dnsmessage.SRVResource:
		return r.Target.String()
	case *dnsmessage.TXTResource:
		return strings.Join(r.TXT, "")
	}
	return ""
}

// spelling gives an address or name in one spelling.
func spelling(value string) string {
	if ip, err := netip.ParseAddr(value); err == nil {
		return ip.String()
	}
	return strings.ToLower(strings.TrimSuffix(value, "."))
}
