package policy

import (
	"cmp"
	"crypto/md5"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// digests are the parameters of an operation now, and what was computed of
// them.
type digests struct {
	op       opKey
	node     int // index, or -1 if the node makes no difference
	all      map[string]string
	main     string
	public   map[string]string // without what only the digest needs
	compared bool
	like     *Action // an action of the plan that has them
}

// digestResult tells how parameters differ from those an operation ran with.
type digestResult uint8

const (
	digestSame digestResult = iota
	digestUnknown
	digestChanged
	digestRestart
)

// noParameters is the fingerprint of an empty list, which is asked for often.
var noParameters = fingerprint(nil)

// parameterDigest is the fingerprint of a parameter list.
func parameterDigest(params map[string]string) string {
	if len(params) == 0 {
		return noParameters
	}
	return fingerprint(params)
}

func fingerprint(params map[string]string) string {
	b := append(make([]byte, 0, 512), " <parameters"...) // usually enough, and then not on the heap
	for _, name := range mapkeys.Sorted(params) {
		b = append(b, ' ')
		b = append(b, name...)
		b = append(b, `="`...)
		b = appendXML(b, params[name])
		b = append(b, '"')
	}
	b = append(b, "/>\n"...)
	sum := md5.Sum(b) // a fingerprint for comparing, no secret depends on it
	var text [2 * md5.Size]byte
	hex.Encode(text[:], sum[:])
	return string(text[:])
}

// appendXML adds a text as the value of an XML attribute.
func appendXML(b []byte, s string) []byte {
	const hexDigits = "0123456789ABCDEF"
	for i := range len(s) {
		switch c := s[i]; {
		case c == '&':
			b = append(b, "&amp;"...)
		case c == '<':
			b = append(b, "&lt;"...)
		case c == '>':
			b = append(b, "&gt;"...)
		case c == '"':
			b = append(b, "&quot;"...)
		case c < 0x20 || c == 0x7f:
			b = append(b, '&', '#', 'x', hexDigits[c>>4], hexDigits[c&15], ';')
		default:
			b = append(b, c)
		}
	}
	return b
}

// metaTimeout is the one meta-attribute that counts for a digest, of recurring operations.
const metaTimeout = "CRM_meta_timeout"

// digestParams are the parameters that an operation on a node would get.
func (m *model) digestParams(r *resource, n *node, key opKey) *digests {
	sameEverywhere := m.fixedParams(r) && !r.nesting
	info := m.opInfo(r, key)
	where := -1
	if n != nil && (!sameEverywhere || info.op != nil && len(info.op.Params) > 0) {
		where = n.index
	}
	known := &r.digests
	if where < 0 && sameEverywhere {
		known = &r.ops.digests
	}
	for _, d := range *known {
		if d.node == where && d.op == key {
			return d
		}
	}
	all := map[string]string{}
	if addr := m.bundleAddress(r); addr != "" {
		all["addr"] = addr
	}
	fillMissing(all, m.paramsFor(r, n))
	fillMissing(all, m.opParams(info, n))
	if _, have := all[metaTimeout]; !have && key.interval > 0 {
		all[metaTimeout] = info.meta["timeout"]
	}
	dropInternal(all, key.interval > 0)
	d := &digests{op: key, node: where, all: all}
	if i := slices.IndexFunc(*known, func(k *digests) bool { return k.node == where && maps.Equal(k.all, all) }); i >= 0 {
		d.all, d.main = (*known)[i].all, (*known)[i].main // a probe, a start and a stop mostly have the same
	} else {
		d.main = parameterDigest(all)
	}
	*known = append(*known, d)
	return d
}

// opParams are the parameters inside the configured operation.
func (m *model) opParams(info *opInfo, n *node) map[string]string {
	if info.op == nil || len(info.op.Params) == 0 {
		return nil
	}
	ctx := &ruleContext{}
	if n != nil {
		ctx.attrs = n.attrs
	}
	t := map[string]string{}
	m.fill(t, paramSets, info.op.Params, "", ctx)
	return t
}

// dropInternal takes out what is no parameter of the agent.
func dropInternal(t map[string]string, recurring bool) {
	for name := range t {
		switch name {
		case "id", "crm_feature_set", "op-digest", "on_node", "on_node_uuid", "pcmk_external_ip":
			delete(t, name)
		default:
			if strings.HasPrefix(name, "CRM_meta_") && (!recurring || name != metaTimeout) {
				delete(t, name)
			}
		}
	}
}

// compareDigests compares the parameters of an entry with those of today.
func (m *model) compareDigests(r *resource, n *node, o *OpRecord) digestResult {
	key := opKey{o.Operation, o.IntervalMS}
	d := m.digestParams(r, n, key)
	first := !d.compared
	d.compared = true
	if o.RestartDigest != "" {
		subset := d.all
		if o.RestartParams != "" {
			subset = selected(d.all, o.RestartParams)
		}
		if r.changedEntries[o] || parameterDigest(subset) != o.RestartDigest {
			return digestRestart
		}
	}
	switch {
	case r.changedEntries[o]:
		return digestRestart
	case o.Digest == "":
		return digestUnknown
	case o.Digest != d.main:
		info := m.opInfo(r, key)
		if o.IntervalMS == 0 && first && info.op != nil && len(info.op.Params) > 0 {
			return digestRestart
		}
		return digestChanged
	}
	return digestSame
}

// selected takes the parameters that a list names.
func selected(params map[string]string, names string) map[string]string {
	var subset map[string]string
	for name := range strings.FieldsSeq(names) {
		if v, ok := params[name]; ok {
			if subset == nil {
				subset = map[string]string{}
			}
			subset[name] = v
		}
	}
	return subset
}

// markChanged makes an entry count as one with other parameters.
func (m *model) markChanged(r *resource, o *OpRecord) {
	if r.changedEntries == nil {
		r.changedEntries = map[*OpRecord]bool{}
	}
	r.changedEntries[o] = true
}

// fenceOnlyParams are parameters of fence devices that say how to fence.
var fenceOnlyParams = []string{
	"provides", "stonith-timeout", "pcmk_action_limit", "pcmk_delay_base", "pcmk_delay_max",
	"pcmk_host_argument", "pcmk_host_check", "pcmk_host_list", "pcmk_host_map",
}

// secureDigest is the fingerprint without the parameters that may be secret.
func (m *model) secureDigest(r *resource, n *node, key opKey, secret string, featureSet string) string {
	t := map[string]string{}
	old := compareVersions(featureSet, "3.16.0") < 0
	if old {
		if addr := m.bundleAddress(r); addr != "" {
			t["addr"] = addr
		}
		fillMissing(t, m.paramsFor(r, n))
	} else {
		fillMissing(t, m.digestParams(r, n, key).all)
	}
	for name := range strings.FieldsSeq(secret) {
		delete(t, name)
	}
	if old {
		if r.fenceDevice {
			for name := range t {
				if slices.Contains(fenceOnlyParams, name) || strings.HasPrefix(name, "pcmk_") &&
					(strings.HasSuffix(name, "_action") || strings.HasSuffix(name, "_timeout") || strings.HasSuffix(name, "_retries")) {
					delete(t, name)
				}
			}
		}
		dropInternal(t, false)
	}
	return parameterDigest(t)
}

// onlySecretsChanged tells whether an entry differs in masked parameters only.
func (m *model) onlySecretsChanged(r *resource, n *node, o *OpRecord) bool {
	if o.SecureDigest == "" {
		return false
	}
	features := cmp.Or(o.FeatureSet, m.st.FeatureSet)
	return m.secureDigest(r, n, opKey{o.Operation, o.IntervalMS}, o.SecureParams, features) == o.SecureDigest
}

func itoa(v int64) string { return strconv.FormatInt(v, 10) }
