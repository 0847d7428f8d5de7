package mask

import (
	"bytes"
	"encoding/json"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

// shortest is the length from which a learned value is hidden wherever it stands. Shorter
// ones are parts of too many other words.
const shortest = 4

var (
	// named matches what can stand before a value: NAME=, "NAME":, and the flags --NAME and -NAME.
	named = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`([\w.-]+)\\?"?[ \t]*=[ \t]*|([\w.-]+)":[ \t]*|(?:--|\B-)([\w-]+)[ \t]+`)
	})
	value = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:secret\(|"((?:[^"\\\n]|\\.)*)"|\\"(.*?)\\"|'([^'\n]*)'|([^\s"]+))`)
	})
	// told matches an event that tells the value of an attribute, in the history and in alerts.
	told = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?:attribute|utilization) (\S+) of (?:node |the )?\S+ is (?:"((?:[^"\\\n]|\\.)*)|\\"(.*?)\\")`)
	})
	inURL = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`://[^\s/:@"]*:([^\s"]+)@`) })
)

// Masker hides secrets.
type Masker struct {
	patterns []string
	values   []string
}

// New makes a masker that also hides the values of names that match one of the shell patterns.
func New(patterns ...string) *Masker { return &Masker{patterns: patterns} }

// hides reports whether the value of that name is secret. The daemon logs who made a change
// as "author", which only looks like "auth".
func (m *Masker) hides(name string) bool {
	return secretive.Name(name) && name != "author" || slices.ContainsFunc(m.patterns, func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches
	})
}

// Learn notes a value to hide wherever it stands, also quoted, or line by line.
func (m *Masker) Learn(secret string) {
	quoted := strconv.Quote(secret)
	for _, form := range append(strings.Split(secret, "\n"), quoted[1:len(quoted)-1]) {
		form = strings.TrimSpace(form)
		if len(form) >= shortest && !slices.Contains([]string{"true", "false", "none"}, form) && !strings.Contains(secretive.Hidden, form) && !slices.Contains(m.values, form) {
			m.values = append(m.values, form)
		}
	}
}

// Text is a text without its secrets.
func (m *Masker) Text(text string) string {
	spans := m.marked(text) // before anything is replaced: a password may be the word "password"
	for _, v := range m.values {
		for at := 0; ; at += len(v) {
			i := strings.Index(text[at:], v)
			if i < 0 {
				break
			}
			at += i
			spans = append(spans, span{at, at + len(v)})
		}
	}
	return replace(text, spans, secretive.Hidden)
}

// span is a range of bytes.
type span struct{ from, to int }

// marked finds the values that a text itself shows to be secret.
func (m *Masker) marked(text string) []span {
	var out []span
	for _, found := range inURL().FindAllStringSubmatchIndex(text, -1) {
		out = append(out, span{found[2], found[3]})
	}
	for _, found := range told().FindAllStringSubmatchIndex(text, -1) {
		if v := group(found[2:]); m.hides(text[found[2]:found[3]]) && v.to > v.from {
			out = append(out, v)
		}
	}
	for _, found := range named().FindAllStringSubmatchIndex(text, -1) {
		name, end := group(found), found[1]
		if !m.hides(text[name.from:name.to]) {
			continue
		}
		if v := group(value().FindStringSubmatchIndex(text[end:])); v.to > v.from {
			out = append(out, span{end + v.from, end + v.to})
		}
	}
	return out
}

// group is the first group that took part in a match.
func group(match []int) span {
	for i := 2; i < len(match); i += 2 {
		if match[i] >= 0 {
			return span{match[i], match[i+1]}
		}
	}
	return span{}
}

// replace puts a text in the place of spans, which may overlap.
func replace(text string, spans []span, by string) string {
	slices.SortFunc(spans, func(a, b span) int { return a.from - b.from })
	var b strings.Builder
	at := 0
	for _, s := range spans {
		if s.from >= at {
			b.WriteString(text[at:s.from] + by)
		}
		at = max(at, s.to)
	}
	return b.String() + text[at:]
}

// JSON is a value as indented JSON, without its secrets.
func (m *Masker) JSON(v any) ([]byte, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var tree any
	if err := d.Decode(&tree); err != nil {
		return nil, err
	}
	text, err = json.MarshalIndent(m.tree("", tree), "", "  ")
	return append(text, '\n'), err
}

func (m *Masker) tree(name string, v any) any {
	switch v := v.(type) {
	case string:
		if m.hides(name) {
			return secretive.Hidden
		}
		return m.Text(v)
	case []any:
		for i := range v {
			v[i] = m.tree(name, v[i])
		}
	case map[string]any:
		for key := range v {
			v[key] = m.tree(key, v[key])
		}
	}
	return v
}

// formerVersions is how many versions before the one in force count. A resource that was changed
// or removed is still monitored and stopped with the parameters of its start.
const formerVersions = 3

// Sensitive knows the values of a cluster's sensitive variables. It reads each version of the
// configuration once. The zero value is ready.
type Sensitive struct {
	mu   sync.Mutex
	read map[int64]*config.Sensitive
}

// Within lists the values that an agent with these parameters must not repeat.
func (s *Sensitive) Within(st *state.State, params map[string]string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	versions := slices.Concat(st.Versions[max(len(st.Versions)-formerVersions, 0):], []state.Version{{Version: st.Config.Version, Documents: st.Config.Documents}})
	read := make(map[int64]*config.Sensitive, len(versions))
	var values []string
	for _, v := range versions {
		if read[v.Version] = s.read[v.Version]; read[v.Version] == nil {
			read[v.Version] = config.SensitiveIn(apitypes.SetOf(v.Documents))
		}
		values = append(values, read[v.Version].Within(params)...)
	}
	s.read = read
	return values
}
