package nft

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Values of the kernel's headers that x/sys lacks.
const (
	elementKeyEnd   = 10 // NFTA_SET_ELEM_KEY_END
	elementCatchAll = 2  // NFT_SET_ELEM_CATCHALL
)

// Ruleset is the firewall of a node: the tables for IPv4 and IPv6 that are not ours. Its methods do no I/O, and
// must not run at the same time.
type Ruleset struct {
	hooked []*foreignChain // the filter chains on hooks, by priority
	marks  bool            // some rule sets the mark of a packet or a connection
	named  [][]byte        // values in the rules that look at a source address
	traced int             // how many rules the traces have gone through
}

type foreignTable struct {
	family byte
	name   string
	chains map[string]*foreignChain
	sets   map[string]*foreignSet
}

type foreignChain struct {
	table    *foreignTable
	name     string
	hook     Hook
	priority int32
	drops    bool // by its policy
	rules    []foreignRule
	blocks   int // how many of them stop listed sources
}

func (c *foreignChain) String() string {
	family := map[byte]string{unix.NFPROTO_INET: "inet", unix.NFPROTO_IPV4: "ip", unix.NFPROTO_IPV6: "ip6"}[c.table.family]
	return family + " " + c.table.name + " " + c.name
}

type foreignRule struct {
	handle uint64
	steps  []step
}

// step is an expression as the kernel sends it. The library passes over those that it does not know, which would
// make a rule match too much.
type step struct {
	name       string
	attributes []byte
}

func stepOf(data []byte) step {
	return step{text(data, unix.NFTA_EXPR_NAME), nested(data, unix.NFTA_EXPR_DATA)}
}

func (s step) has(kind uint16) bool      { return nested(s.attributes, kind) != nil }
func (s step) number(kind uint16) uint32 { return number(s.attributes, kind) }
func (s step) text(kind uint16) string   { return text(s.attributes, kind) }
func (s step) value(kind uint16) []byte  { return nested(s.attributes, kind, unix.NFTA_DATA_VALUE) }

type foreignSet struct {
	intervals bool      // an element reaches up to the next one
	ranges    bool      // instead, elements have their own last keys
	elements  []element // sorted
	catchAll  *element
}

type element struct {
	key  []byte
	last []byte // of a concatenation of ranges
	ends bool   // it ends an interval
	data []byte // of a map: the attributes of a value or a verdict
}

func number(data []byte, path ...uint16) uint32 {
	if value := nested(data, path...); len(value) == 4 {
		return binary.BigEndian.Uint32(value)
	}
	return 0
}

func text(data []byte, kind uint16) string { return unix.ByteSliceToString(nested(data, kind)) }

// items are the values of a list of attributes.
func items(data []byte) (values [][]byte) {
	list, _ := netlink.UnmarshalAttributes(data) // the kernel wrote it
	for _, a := range list {
		values = append(values, a.Data)
	}
	return values
}

// Generation changes with every change of the ruleset.
func (k *Kernel) Generation() (uint32, error) { return k.generation() }

// Ruleset reads the firewall.
func (k *Kernel) Ruleset() (r *Ruleset, err error) {
	err = k.steadily(func() error {
		c, err := k.dial()
		if err != nil {
			return err
		}
		defer c.Close()
		d := dumper{c, prepare(c)}
		r = d.ruleset()
		return d.err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the nftables ruleset: %w", err)
	}
	return r, nil
}

// dumper lists objects until its first error.
type dumper struct {
	socket *netlink.Conn
	err    error
}

// dump takes the names of a table and an object in it, as far as they are needed.
func (d *dumper) dump(kind int, family byte, names ...string) (list []netlink.Message) {
	which := netlink.NewAttributeEncoder()
	for i, name := range names {
		which.String(uint16(1+i), name)
	}
	data, err := which.Encode()
	if d.err = cmp.Or(d.err, err); d.err == nil {
		list, d.err = d.socket.Execute(message(kind, netlink.Dump, family, data))
	}
	return slices.DeleteFunc(list, func(m netlink.Message) bool { return len(m.Data) < headerSize })
}

func (d *dumper) ruleset() *Ruleset {
	r, chains := &Ruleset{}, d.dump(unix.NFT_MSG_GETCHAIN, unix.AF_UNSPEC)
	for _, m := range d.dump(unix.NFT_MSG_GETTABLE, unix.AF_UNSPEC) {
		t := &foreignTable{m.Data[0], text(m.Data[headerSize:], unix.NFTA_TABLE_NAME), map[string]*foreignChain{}, map[string]*foreignSet{}}
		ours := slices.ContainsFunc([]string{Prefix, guardPrefix, leavingPrefix}, func(p string) bool { return strings.HasPrefix(t.name, p) })
		dormant := number(m.Data[headerSize:], unix.NFTA_TABLE_FLAGS)&unix.NFT_TABLE_F_DORMANT != 0
		if ours || dormant || !slices.Contains([]byte{unix.NFPROTO_INET, unix.NFPROTO_IPV4, unix.NFPROTO_IPV6}, t.family) {
			continue
		}
		for _, m := range chains {
			if data := m.Data[headerSize:]; m.Data[0] == t.family && text(data, unix.NFTA_CHAIN_TABLE) == t.name {
				r.addChain(t, data)
			}
		}
		for _, m := range d.dump(unix.NFT_MSG_GETRULE, t.family, t.name) {
			d.addRule(r, t, m.Data[headerSize:])
		}
	}
	slices.SortStableFunc(r.hooked, func(a, b *foreignChain) int { return cmp.Compare(a.priority, b.priority) })
	return r
}

func (r *Ruleset) addChain(t *foreignTable, data []byte) {
	c := &foreignChain{table: t, name: text(data, unix.NFTA_CHAIN_NAME)}
	t.chains[c.name] = c
	if hook := nested(data, unix.NFTA_CHAIN_HOOK); hook != nil && text(data, unix.NFTA_CHAIN_TYPE) != "nat" {
		c.hook, c.priority = Hook(number(hook, unix.NFTA_HOOK_HOOKNUM)), int32(number(hook, unix.NFTA_HOOK_PRIORITY))
		c.drops = number(data, unix.NFTA_CHAIN_POLICY) == verdictDrop
		r.hooked = append(r.hooked, c)
	}
}

func (d *dumper) addRule(r *Ruleset, t *foreignTable, data []byte) {
	c, handle := t.chains[text(data, unix.NFTA_RULE_CHAIN)], nested(data, unix.NFTA_RULE_HANDLE)
	if c == nil || len(handle) != 8 { // a transaction came in between
		return
	}
	rule, ofSource := foreignRule{handle: binary.BigEndian.Uint64(handle)}, false
	var named [][]byte
	for _, item := range items(nested(data, unix.NFTA_RULE_EXPRESSIONS)) {
		s := stepOf(item)
		rule.steps, r.marks = append(rule.steps, s), r.marks || s.setsMark()
		if name := s.text(unix.NFTA_LOOKUP_SET); s.name == "lookup" && t.sets[name] == nil {
			t.sets[name] = d.set(t, name)
		}
		if ofSource = ofSource || s.loadsSource(); ofSource {
			named = append(named, t.valuesOf(s)...)
		}
	}
	c.rules = append(c.rules, rule)
	if ofSource && rule.stopsListed() {
		const samples = 4 // of a block list, whose entries are all alike
		if c.blocks++; c.blocks > samples {
			return
		}
		named = named[:min(len(named), samples)]
	}
	r.named = append(r.named, named...)
}

// stopsListed reports whether a rule drops or rejects, and negates nothing.
func (r foreignRule) stopsListed() (stops bool) {
	for _, s := range r.steps {
		switch s.name {
		case "cmp", "range":
			if s.number(unix.NFTA_CMP_OP) != unix.NFT_CMP_EQ { // both number it alike
				return false
			}
		case "lookup":
			if s.number(unix.NFTA_LOOKUP_FLAGS)&unix.NFT_LOOKUP_F_INV != 0 {
				return false
			}
		case "immediate":
			code := nested(s.attributes, unix.NFTA_IMMEDIATE_DATA, unix.NFTA_DATA_VERDICT, unix.NFTA_VERDICT_CODE)
			stops = code != nil && binary.BigEndian.Uint32(code) == verdictDrop
		case "reject", "target":
			stops = s.name == "reject" || s.text(unix.NFTA_TARGET_NAME) == "REJECT"
		}
	}
	return stops
}

func (d *dumper) set(t *foreignTable, name string) *foreignSet {
	s := &foreignSet{}
	for _, m := range d.dump(unix.NFT_MSG_GETSET, t.family, t.name) {
		if data := m.Data[headerSize:]; text(data, unix.NFTA_SET_NAME) == name {
			s.intervals = number(data, unix.NFTA_SET_FLAGS)&unix.NFT_SET_INTERVAL != 0
		}
	}
	for _, m := range d.dump(unix.NFT_MSG_GETSETELEM, t.family, t.name, name) {
		for _, item := range items(attribute(m, unix.NFTA_SET_ELEM_LIST_ELEMENTS)) {
			flags := number(item, unix.NFTA_SET_ELEM_FLAGS)
			e := element{
				key: nested(item, unix.NFTA_SET_ELEM_KEY, unix.NFTA_DATA_VALUE), last: nested(item, elementKeyEnd, unix.NFTA_DATA_VALUE),
				ends: flags&unix.NFT_SET_ELEM_INTERVAL_END != 0, data: nested(item, unix.NFTA_SET_ELEM_DATA),
			}
			if flags&elementCatchAll != 0 {
				s.catchAll = &e
			} else {
				s.elements, s.ranges = append(s.elements, e), s.ranges || e.last != nil
			}
		}
	}
	slices.SortFunc(s.elements, func(a, b element) int { // an interval may begin where another ends
		if order := bytes.Compare(a.key, b.key); order != 0 || a.ends == b.ends {
			return order
		} else if a.ends {
			return -1
		}
		return 1
	})
	return s
}

// find returns the element for a key, or nil.
func (s *foreignSet) find(key []byte) *element {
	if len(s.elements) == 0 {
		return s.catchAll
	}
	if s.ranges {
		for i, e := range s.elements {
			if e.spans(key) {
				return &s.elements[i]
			}
		}
		return s.catchAll
	}
	after, _ := slices.BinarySearchFunc(s.elements, key, func(e element, key []byte) int { return cmp.Or(bytes.Compare(e.key, key), -1) })
	if after > 0 {
		if e := &s.elements[after-1]; !e.ends && (s.intervals || bytes.Equal(e.key, key)) {
			return e
		}
	}
	return s.catchAll
}

// spans compares word by word, since each field of a concatenation begins a word. For a field of several words that
// is exact with single values and prefixes.
func (e element) spans(key []byte) bool {
	if e.last == nil {
		return bytes.Equal(key, e.key)
	}
	for i := 0; i+4 <= min(len(key), len(e.key), len(e.last)); i += 4 {
		if bytes.Compare(key[i:i+4], e.key[i:i+4]) < 0 || bytes.Compare(key[i:i+4], e.last[i:i+4]) > 0 {
			return false
		}
	}
	return true
}

// valuesOf are those with which a step compares; of a large set only the first.
func (t *foreignTable) valuesOf(s step) (values [][]byte) {
	const ofOneSet = 16
	switch s.name {
	case "cmp":
		return [][]byte{s.value(unix.NFTA_CMP_DATA)}
	case "range":
		return [][]byte{s.value(unix.NFTA_RANGE_FROM_DATA)}
	case "lookup":
		for _, e := range t.sets[s.text(unix.NFTA_LOOKUP_SET)].elements {
			if !e.ends && len(values) < ofOneSet {
				values = append(values, e.key)
			}
		}
	}
	return values
}

// Sources are addresses of the same family as like that rules may treat apart from others. They include
// some that no rule means.
func (r *Ruleset) Sources(like netip.Addr) (sources []netip.Addr) {
	width, seen := like.BitLen()/8, map[netip.Addr]bool{}
	for _, value := range r.named {
		for at := 0; at == 0 || at+width <= len(value); at += 4 {
			whole := make([]byte, width) // of a prefix, a rule may have only the first bytes
			copy(whole, value[at:])
			if a, _ := netip.AddrFromSlice(whole); a.IsGlobalUnicast() && whole[0] != 0 && !seen[a] {
				sources, seen[a] = append(sources, a), true
			}
		}
	}
	return sources
}
