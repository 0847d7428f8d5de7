package dns

import (
	"slices"

	"golang.org/x/net/dns/dnsmessage"
)

// Sizes of a message, in bytes.
const (
	plainUDP = 512
	maxUDP   = 1232 // with EDNS; no path fragments it
	maxTCP   = 65535
	maxQuery = 4096
)

const rcodeBadVersion dnsmessage.RCode = 16 // of EDNS

// answer returns the reply to a message. What is no query gets none, or two servers could answer each other for ever.
func (z zone) answer(query []byte, overTCP bool) []byte {
	var p dnsmessage.Parser
	h, err := p.Start(query)
	if err != nil || h.Response {
		return nil
	}
	reply := dnsmessage.Message{Header: dnsmessage.Header{ID: h.ID, Response: true, OpCode: h.OpCode, RecursionDesired: h.RecursionDesired}}
	q, edns, ok := readQuery(&p)
	if ok {
		reply.Questions = []dnsmessage.Question{q}
	}
	extended := dnsmessage.RCodeSuccess
	switch {
	case h.OpCode != 0:
		reply.RCode = dnsmessage.RCodeNotImplemented
	case !ok:
		reply.RCode = dnsmessage.RCodeFormatError
	case edns != nil && uint8(edns.TTL>>16) != 0:
		extended = rcodeBadVersion
	default:
		z.resolve(q, &reply)
	}
	size, options := plainUDP, []dnsmessage.Resource(nil)
	if edns != nil {
		size, options = min(max(int(edns.Class), plainUDP), maxUDP), []dnsmessage.Resource{{Body: &dnsmessage.OPTResource{}}}
		_ = options[0].Header.SetEDNS0(maxUDP, extended, edns.DNSSECAllowed()) // it never fails
	}
	if overTCP {
		size = maxTCP
	}
	return pack(reply, options, size)
}

// readQuery reads the one question, and the header of the OPT record if there is one.
func readQuery(p *dnsmessage.Parser) (q dnsmessage.Question, edns *dnsmessage.ResourceHeader, ok bool) {
	q, err := p.Question()
	if err != nil || p.SkipQuestion() != dnsmessage.ErrSectionDone || p.SkipAllAnswers() != nil || p.SkipAllAuthorities() != nil {
		return q, nil, false
	}
	for {
		h, err := p.AdditionalHeader()
		if err == dnsmessage.ErrSectionDone {
			return q, edns, true
		}
		if err != nil || p.SkipAdditional() != nil || h.Type == dnsmessage.TypeOPT && edns != nil {
			return q, nil, false
		}
		if h.Type == dnsmessage.TypeOPT {
			edns = &h
		}
	}
}

// pack renders as much of a reply as fits. The targets' addresses go first, since a client can ask for
// them. A reply that lacks answers says so, and the client asks again by TCP. There is no more to get then.
func pack(reply dnsmessage.Message, options []dnsmessage.Resource, size int) []byte {
	const leastRecord = 16 // bytes
	if len(reply.Answers) > size/leastRecord {
		reply.Answers, reply.Additionals, reply.Truncated = reply.Answers[:size/leastRecord], nil, size < maxTCP
	}
	for {
		whole := reply
		whole.Additionals = slices.Concat(reply.Additionals, options)
		b, err := whole.Pack()
		switch {
		case err != nil:
			return nil
		case len(b) <= size:
			return b
		case len(reply.Additionals) > 0:
			reply.Additionals = nil
		case len(reply.Answers) == 0: // a question with the SOA record always fits
			return nil
		default:
			reply.Answers, reply.Truncated = reply.Answers[:len(reply.Answers)*size/len(b)], size < maxTCP
		}
	}
}
