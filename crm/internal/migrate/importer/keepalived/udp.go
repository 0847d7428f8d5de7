package keepalived

import "strings"

// udpQuestion translates UDP_CHECK. Limits of the answer's length are reported with the leftovers.
func (t *translator) udpQuestion(b *block, c checker) {
	reply := c.last("require_reply")
	send, expect := hexPairs(c.last("payload")), hexPairs(reply)
	if at := strings.IndexByte(expect, 'x'); at >= 0 {
		expect = expect[:at-at%2]
		t.remark(reply, "", "require_reply: only the bytes before the first wildcard (X) are matched")
	}
	if send != "" || expect != "" {
		b.set("hex", true)
	}
	b.setText("send", send)
	b.setText("expect", expect)
	if reply == nil {
		b.set("one-way", true)
		t.remark(c.statement, "", "UDP_CHECK without require_reply passes unless an ICMP error comes back, so a dead server may pass. If the service sends replies, remove the 'one-way' setting")
	} else if send == "" {
		t.remark(c.statement, `send = "TEXT"`, "UDP_CHECK without payload sends an empty datagram instead of random data. If the service ignores empty datagrams, write:")
	}
}

// hexPairs joins the words of a HEX_STR. A word's last digit is a byte of its own if it is left over; see keepalived.conf(5).
func hexPairs(s *statement) string {
	if s == nil {
		return ""
	}
	words := strings.Fields(strings.ToLower(strings.Join(s.words[1:], " ")))
	for i, word := range words {
		if last := len(word) - 1; last%2 == 0 {
			words[i] = word[:last] + "0" + word[last:]
		}
	}
	return strings.Join(words, "")
}
