package keepalived

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// File is one input in UTF-8.
type File struct {
	Name string
	Text []byte
}

// Include returns the files that match a pattern of path/filepath, sorted by name.
type Include func(pattern string) ([]File, error)

// Result is a translation.
type Result struct {
	Text    []byte
	Remarks []model.Remark
	Origins map[string]policy.Pos // of the objects in Text, by name
}

var (
	opening = model.Pattern(`^(@\S+\s+)?(global_defs|vrrp_\w+|virtual_server(_group)?|static_(ipaddress|routes|rules)|net_namespace|` +
		`bfd_instance|garp_group|track_(file|group)|linkbeat_\w+|use_pid_dir|include[rmwba]?)(\s*\{|\s+[^\s"=]|\s*$)`)
	preamble = model.Pattern(`^([#!]|(@\S+\s+)?(\$\w+=|~(SEQ|LST)))`)
	mainPart = model.Pattern(`(?m)^.{0,80}?\b(vrrp_instance|virtual_server)[ \t]+[\w$]`)
)

// Recognize reports whether a text is a keepalived.conf, by its first statement.
func Recognize(text []byte) bool {
	for line := range bytes.Lines(text) {
		switch line = bytes.TrimSpace(line); {
		case len(line) == 0 || line[0] == '#' || line[0] == '!':
		case preamble().Match(line):
			return Mentioned(text)
		default:
			return opening().Match(line)
		}
	}
	return false
}

// Mentioned reports whether a text defines an instance or a virtual server anywhere.
func Mentioned(text []byte) bool { return mainPart().Match(text) }

// translator holds one translation. It keeps the first error and goes on with harmless values.
type translator struct {
	top         []*statement // of all nodes, each object once
	global      *statement   // all global_defs in one
	ranks       map[*statement][]rank
	nodes       []string                 // one for each file, or for each @ID in it
	namespaces  map[string]*statement    // net_namespace, by node
	owners      map[*statement][]string  // the nodes that have a statement of top
	twins       map[*statement][]*twin   // of a statement of top
	trackedOn   map[*statement][]string  // the nodes on which a group needs a script or process
	output      map[*statement][]*block  // what stands in the place of a statement of top
	holders     map[string]holder        // by address
	attributes  map[*statement]string    // of the scripts and processes that are tracked
	slower      map[*statement]bool      // the virtual servers that have a remark on their retries
	scripts     map[hiddenCommand]string // the paths that stand for commands with a password
	scriptPaths map[string]bool
	origins     map[string]policy.Pos
	remarks     []model.Remark
	missing     error // of the first include that found nothing
	err         error
}

// Translate translates the files of one or several nodes. include may be nil.
func Translate(files []File, include Include) (*Result, error) {
	t := &translator{
		global: &statement{}, ranks: map[*statement][]rank{}, output: map[*statement][]*block{},
		owners: map[*statement][]string{}, trackedOn: map[*statement][]string{}, slower: map[*statement]bool{},
		holders: map[string]holder{}, attributes: map[*statement]string{}, origins: map[string]policy.Pos{},
		scripts: map[hiddenCommand]string{}, scriptPaths: map[string]bool{}, twins: map[*statement][]*twin{},
		namespaces: map[string]*statement{},
	}
	nodes, err := t.read(files, include)
	if err != nil {
		return nil, err
	}
	t.merge(nodes)
	t.groups()
	t.virtualServers()
	t.mail()
	if t.err != nil {
		return nil, t.err
	}
	if len(t.origins) == 0 && !slices.ContainsFunc(t.top, func(s *statement) bool { return s.is("vrrp_instance", "virtual_server") }) {
		return nil, cmp.Or(t.missing, fmt.Errorf("%s:1: there is no vrrp_instance and no virtual_server to import", files[0].Name))
	}
	t.leftovers()
	t.lostDifferences()
	t.aboutTheCluster()
	return &Result{Text: t.document(), Remarks: t.remarks, Origins: t.origins}, nil
}

func errorAt(pos policy.Pos, format string, args ...any) error {
	return model.ErrorAt(pos, fmt.Errorf(format, args...))
}

func (t *translator) fail(s *statement, format string, args ...any) {
	if t.err == nil {
		t.err = errorAt(s.pos, format, args...)
	}
}

func (t *translator) remark(s *statement, write, format string, args ...any) {
	t.remarks = append(t.remarks, model.Remark{Pos: s.pos, Text: fmt.Sprintf(format, args...), Write: write})
}

// aboutTheCluster begins the remarks with those that concern all groups.
func (t *translator) aboutTheCluster() {
	none, others := &statement{}, t.remarks
	t.remarks = nil
	if slices.ContainsFunc(t.top, func(s *statement) bool { return s.is("vrrp_instance") }) {
		t.remark(none, "", "fencing: as with keepalived, two nodes may hold an address during a network fault. If the service has data, remove 'requires' and add a fence device")
		t.remark(none, `reaches = ["ROUTER"]`, "networks: a node that is cut off from the network keeps its virtual addresses as long as its link is up. To move them in that case, add to each group:")
	}
	seen := map[model.Remark]bool{} // a line may have been translated several times
	for _, r := range others {
		if !seen[r] {
			seen[r], t.remarks = true, append(t.remarks, r)
		}
	}
}

// name makes an unused name of an object from the preferred one.
func (t *translator) name(preferred string, s *statement) string {
	base := identifier(preferred)
	name := base
	for n := 2; t.origins[name] != (policy.Pos{}) || slices.Contains(t.nodes, name); n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	if t.origins[name] = s.pos; len(t.origins) > model.MaxObjects {
		t.fail(s, "more than %d objects", model.MaxObjects)
	}
	return name
}

var notInNames = model.Pattern(`[^A-Za-z0-9_-]+`)

// identifier is a text as a name that HCL takes without quotes.
func identifier(text string) string {
	name := notInNames().ReplaceAllString(text, "_")
	if name == "" || strings.ContainsAny(name[:1], "0123456789-") || slices.Contains([]string{"var", "local", "each", "INFINITY", "true", "false", "null", "for"}, name) {
		name = "vrrp_" + name
	}
	return name[:min(len(name), 48)]
}
