package nft

import (
	"cmp"
	"slices"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
)

// Values of the kernel's headers that x/sys lacks.
const (
	verdictDrop, verdictAccept = 0, 1 // NF_DROP, NF_ACCEPT
	dynsetExpressions          = 10   // NFTA_DYNSET_EXPRESSIONS
	connlimitFlags             = 2    // NFTA_CONNLIMIT_FLAGS
	registerBytes              = 80
)

// mostRules bounds the work of all traces in a ruleset to a few seconds.
const mostRules = 2_000_000

// Outcome is what a firewall does with a packet.
type Outcome int

// The outcomes.
const (
	Passes    Outcome = iota
	Unclear           // it depends on something that is not known
	Dropped           // or rejected
	Untracked         // by "notrack", so nothing translates it
)

// Fate is an outcome with its cause. The zero value passes.
type Fate struct {
	Outcome Outcome
	Chain   string // with family and table; "" if the ruleset has had too many traces
	Handle  uint64 // of the rule; 0: the chain's policy
}

// Trace takes a packet through the chains of its hook.
//
// Invariant: the outcome is Unclear unless it is the same whatever the unknown values and expressions yield.
func (r *Ruleset) Trace(p Packet) (fate Fate) {
	if r.traced > mostRules {
		return Fate{Outcome: Unclear}
	}
	for _, c := range r.hooked {
		if c.hook != p.Hook || c.table.family != unix.NFPROTO_INET && c.table.family != p.family() {
			continue
		}
		p.untracked = p.Hook == Prerouting && c.priority <= int32(*nftables.ChainPriorityConntrack)
		p.untranslated = p.Hook == Prerouting && c.priority < int32(*nftables.ChainPriorityNATDest)
		t := tracer{Packet: &p, table: c.table, ruleset: r, seen: map[*foreignChain]ways{}, registers: make(octets, registerBytes)}
		w := t.chain(c)
		if w.returns && c.drops {
			w.stops = Fate{Outcome: Dropped, Chain: c.String()}
		}
		switch passes := w.accepts || w.returns && !c.drops; {
		case w.stops == Fate{}:
		case !passes:
			return w.stops
		default:
			fate = cmp.Or(fate, w.doubt)
		}
	}
	return fate
}

// ways are those on which a packet may leave a chain.
type ways struct {
	accepts, returns bool
	stops            Fate // the last rule that may stop it
	doubt            Fate // the first rule that may or may not decide
}

type tracer struct {
	*Packet
	table   *foreignTable
	ruleset *Ruleset
	seen    map[*foreignChain]ways

	registers octets
	sure      bool // the packet is known to match the rule so far
}

// verdict is the end of a rule. The zero value goes on with the next rule.
type verdict struct {
	ways
	jump, leave string // the chain of a jump, or of a goto
}

func (t *tracer) chain(c *foreignChain) (w ways) {
	if c == nil {
		return ways{returns: true}
	} else if w, ok := t.seen[c]; ok {
		return w
	}
	t.seen[c] = ways{returns: true} // the kernel allows no loops, but a reading during a change may have one
	defer func() { t.seen[c] = w }()
	for _, rule := range c.rules {
		v := t.rule(rule)
		if v == (verdict{}) {
			continue
		}
		sure, goesOn := t.sure, false
		if name := v.jump + v.leave; name != "" {
			v.ways = t.chain(t.table.chains[name])
			goesOn = v.returns && v.jump != ""
			v.returns = v.returns && !goesOn
		} else if v.stops != (Fate{}) {
			v.stops.Chain, v.stops.Handle = c.String(), rule.handle
		}
		if !sure && (v.accepts || v.returns || v.stops != Fate{}) {
			v.doubt = Fate{Unclear, c.String(), rule.handle}
		}
		w = ways{w.accepts || v.accepts, w.returns || v.returns, cmp.Or(v.stops, w.stops), cmp.Or(w.doubt, v.doubt)}
		if sure && !goesOn {
			return w
		}
	}
	w.returns = true
	return w
}

// rule returns the verdict that a rule has, or may have, for the packet.
func (t *tracer) rule(rule foreignRule) verdict {
	t.registers.forget()
	t.sure = true
	t.ruleset.traced++
	for _, s := range rule.steps {
		switch s.name {
		case "immediate":
			if s.number(unix.NFTA_IMMEDIATE_DREG) == unix.NFT_REG_VERDICT {
				return t.verdict(nested(s.attributes, unix.NFTA_IMMEDIATE_DATA))
			}
		case "lookup":
			if s.has(unix.NFTA_LOOKUP_DREG) && s.number(unix.NFTA_LOOKUP_DREG) == unix.NFT_REG_VERDICT {
				return t.mapped(s)
			}
		case "reject":
			return stop(Dropped)
		case "notrack":
			return t.notrack()
		case "queue", "synproxy", "tproxy":
			return t.anything()
		case "target":
			return t.target(s)
		}
		if !t.matches(s) {
			break
		}
	}
	return verdict{}
}

func stop(o Outcome) verdict { return verdict{ways: ways{stops: Fate{Outcome: o}}} }

func (t *tracer) notrack() verdict {
	if t.untracked {
		return stop(Untracked)
	}
	return verdict{}
}

// anything is the verdict of a rule that leaves the decision to something unknown.
func (t *tracer) anything() verdict {
	t.sure = false
	return verdict{ways: ways{accepts: true, stops: Fate{Outcome: Dropped}}}
}

func (t *tracer) verdict(data []byte) (v verdict) {
	data = nested(data, unix.NFTA_DATA_VERDICT)
	switch int32(number(data, unix.NFTA_VERDICT_CODE)) {
	case verdictDrop:
		return stop(Dropped)
	case verdictAccept:
		v.accepts = true
	case unix.NFT_RETURN:
		v.returns = true
	case unix.NFT_JUMP:
		v.jump = text(data, unix.NFTA_VERDICT_CHAIN)
	case unix.NFT_GOTO:
		v.leave = text(data, unix.NFTA_VERDICT_CHAIN)
	case unix.NFT_CONTINUE, unix.NFT_BREAK:
	default:
		return t.anything()
	}
	return v
}

func (t *tracer) mapped(s step) verdict {
	switch e, sure := t.lookup(s); {
	case !sure:
		return t.anything()
	case e != nil:
		return t.verdict(e.data)
	}
	return verdict{}
}

func (t *tracer) lookup(s step) (e *element, sure bool) {
	set := t.table.sets[s.text(unix.NFTA_LOOKUP_SET)]
	var key []byte
	if len(set.elements) > 0 {
		for _, o := range t.register(s.number(unix.NFTA_LOOKUP_SREG), len(set.elements[0].key)) {
			if key = append(key, byte(o)); o == unknown {
				return nil, false
			}
		}
	}
	return set.find(key), true
}

// register is a part of the registers, which have two numberings.
func (t *tracer) register(number uint32, length int) octets {
	at := int(number) * 16
	if number >= unix.NFT_REG32_00 {
		at = 16 + int(number-unix.NFT_REG32_00)*4
	}
	return t.registers[min(at, registerBytes):min(at+length, registerBytes)]
}

// load fills a register. It returns false for an empty value, which a packet does not have.
func (t *tracer) load(register uint32, value octets) bool {
	if value == nil {
		value = unknowns(16)
	}
	to := t.register(register, (len(value)+3)&^3)
	clear(to)
	copy(to, value)
	return len(value) > 0
}

// maybe is the result of a test that cannot be made.
func (t *tracer) maybe() bool {
	t.sure = false
	return true
}

// matches carries out a step that has no verdict, and reports whether the rule may go on.
func (t *tracer) matches(s step) bool {
	switch s.name {
	case "counter", "log", "last", "flow_offload", "dup":
	case "immediate":
		t.load(s.number(unix.NFTA_IMMEDIATE_DREG), known(s.value(unix.NFTA_IMMEDIATE_DATA)...))
	case "payload", "meta", "ct", "fib":
		return !s.has(unix.NFTA_META_DREG) || t.load(s.number(unix.NFTA_META_DREG), t.fetch(s)) // all four number it alike
	case "bitwise":
		t.bitwise(s)
	case "cmp":
		return t.compares(s.number(unix.NFTA_CMP_SREG), s.number(unix.NFTA_CMP_OP), s.value(unix.NFTA_CMP_DATA))
	case "range":
		from, first, last := s.number(unix.NFTA_RANGE_SREG), s.value(unix.NFTA_RANGE_FROM_DATA), s.value(unix.NFTA_RANGE_TO_DATA)
		if s.number(unix.NFTA_RANGE_OP) == unix.NFT_RANGE_EQ {
			return t.compares(from, unix.NFT_CMP_GTE, first) && t.compares(from, unix.NFT_CMP_LTE, last)
		}
		return t.compares(from, unix.NFT_CMP_LT, first) || t.compares(from, unix.NFT_CMP_GT, last)
	case "lookup":
		return t.contains(s)
	case "limit":
		return t.Excessive == (s.number(unix.NFTA_LIMIT_FLAGS)&unix.NFT_LIMIT_F_INV != 0)
	case "connlimit":
		return t.Excessive == (s.number(connlimitFlags) != 0)
	case "dynset": // a meter, if it has limits
		inner := items(nested(s.attributes, dynsetExpressions))
		if s.has(unix.NFTA_DYNSET_EXPR) {
			inner = append(inner, nested(s.attributes, unix.NFTA_DYNSET_EXPR))
		}
		return !slices.ContainsFunc(inner, func(data []byte) bool { return !t.matches(stepOf(data)) })
	case "objref":
		return s.number(unix.NFTA_OBJREF_IMM_TYPE) == unix.NFT_OBJECT_COUNTER || t.maybe()
	case "match":
		return t.extension(s)
	default:
		t.registers.forget()
		return t.maybe()
	}
	return true
}

func (t *tracer) fetch(s step) octets {
	switch {
	case s.isMark() && !t.ruleset.marks:
		return word(0)
	case s.name == "payload":
		return t.header(s.number(unix.NFTA_PAYLOAD_BASE), s.number(unix.NFTA_PAYLOAD_OFFSET), s.number(unix.NFTA_PAYLOAD_LEN))
	case s.name == "meta":
		return t.meta(s.number(unix.NFTA_META_KEY))
	case s.name == "ct":
		return t.tracked(s)
	}
	return t.routed(s)
}

// bitwise masks a register. The result of a shift is unknown.
func (t *tracer) bitwise(s step) {
	mask, xor := s.value(unix.NFTA_BITWISE_MASK), s.value(unix.NFTA_BITWISE_XOR)
	result := unknowns(int(s.number(unix.NFTA_BITWISE_LEN)))
	for i, o := range t.register(s.number(unix.NFTA_BITWISE_SREG), min(len(result), len(mask), len(xor))) {
		if o != unknown || mask[i] == 0 {
			result[i] = int16(byte(o)&mask[i] ^ xor[i])
		}
	}
	t.load(s.number(unix.NFTA_BITWISE_DREG), result)
}

func (t *tracer) compares(register, op uint32, with []byte) bool {
	order := 0
	for i, o := range t.register(register, len(with)) {
		if o == unknown {
			return t.maybe()
		} else if order = cmp.Compare(byte(o), with[i]); order != 0 {
			break
		}
	}
	holds := [...]bool{
		unix.NFT_CMP_EQ: order == 0, unix.NFT_CMP_NEQ: order != 0, unix.NFT_CMP_LT: order < 0,
		unix.NFT_CMP_LTE: order <= 0, unix.NFT_CMP_GT: order > 0, unix.NFT_CMP_GTE: order >= 0,
	}
	if int(op) >= len(holds) {
		return t.maybe()
	}
	return holds[op]
}

func (t *tracer) contains(s step) bool {
	e, sure := t.lookup(s)
	if s.has(unix.NFTA_LOOKUP_DREG) {
		var value octets
		if e != nil {
			value = known(nested(e.data, unix.NFTA_DATA_VALUE)...)
		}
		t.load(s.number(unix.NFTA_LOOKUP_DREG), value)
	}
	if !sure {
		return t.maybe()
	}
	return (e != nil) != (s.number(unix.NFTA_LOOKUP_FLAGS)&unix.NFT_LOOKUP_F_INV != 0)
}
