package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/policy"
)

// ErrUnknownAgent is what an AgentCatalog answers for an agent that it does
// not have.
var ErrUnknownAgent = errors.New("there is no such agent")

// instance is one object to decode: a top-level block, or one turn of its
// for_each.
type instance struct {
	*block
	name   string // with the suffix of for_each
	suffix string
}

// decoder holds one reading of a configuration.
type decoder struct {
	report
	opt       Options
	out       *Decoded
	base      *hcl.EvalContext
	names     namespace
	instances []instance
	reading   string                      // the top-level object that is being read: resource "web"
	metadata  map[string]*agents.Metadata // by spec, so that each agent is asked once
	silent    map[string]bool             // agents that gave no metadata
	ranges    map[string]hcl.Range        // object -> its block's head, for lints
	masked    map[string]bool
	topology  map[string]hcl.Range
	clusterAt hcl.Range

	permissions map[string][]hcl.Range // the heads of each role's permissions

	literalAgents      []string // resources whose agents are taken as they stand
	inBundle           bool     // the resource that is being read runs in a container
	cloned, promotable bool     // the resource that is being read is in a clone, and in one with roles
}

// Decode reads a configuration. It reports all problems at once. The result is
// complete and consistent when no diagnostic is an error; otherwise it holds
// what could be read, which completion may use and the cluster must not.
func Decode(set Set, opt Options) (*Decoded, Diagnostics) {
	d := &decoder{
		report:   report{files: map[string]*file{}},
		opt:      opt,
		out:      &Decoded{Cluster: DefaultCluster(), Policy: &policy.Config{}},
		names:    newNamespace(opt.KnownNodes),
		metadata: map[string]*agents.Metadata{},
		silent:   map[string]bool{},
		ranges:   map[string]hcl.Range{},
		masked:   map[string]bool{},
		topology: map[string]hcl.Range{},

		permissions: map[string][]hcl.Range{},
	}
	blocks := d.parse(NewSet(set.Documents...))
	d.readValues(blocks)
	d.declareAll(blocks)
	for _, in := range d.instances {
		if in.Type == "cluster" { // the nodes' addresses count its networks
			d.read(in)
		}
	}
	for _, in := range d.instances {
		if in.Type != "cluster" {
			d.read(in)
		}
	}
	d.finishNames()
	d.checkACLs()
	d.assignJobLocations()
	d.checkJobs()
	d.checkFiles()
	d.lint()
	d.out.Masked = slices.Sorted(maps.Keys(d.masked))
	return d.out, d.finish()
}

// parse reads all documents and gives their top-level blocks in order.
func (d *decoder) parse(set Set) []*hclsyntax.Block {
	var blocks []*hclsyntax.Block
	for _, doc := range set.Documents {
		if old := d.files[doc.Name]; old != nil {
			d.errorf(hcl.Range{Filename: doc.Name, Start: hcl.InitialPos, End: hcl.InitialPos}, syntax.WrittenTwice, "Duplicate document", "two documents are named %q", doc.Name)
			continue
		}
		d.files[doc.Name] = &file{name: doc.Name, text: doc.Text}
		if rng, why := checkLimits(doc.Text, doc.Name); why != "" {
			d.errorf(rng, syntax.TooLarge, "Document too complex", "%s", why)
			d.partial = true
			continue
		}
		f, diags := hclsyntax.ParseConfig(doc.Text, doc.Name, hcl.InitialPos)
		body, ok := f.Body.(*hclsyntax.Body)
		if ok {
			d.files[doc.Name].body = body
		}
		d.addHCL(syntax.Unreadable, diags)
		if !ok || diags.HasErrors() {
			d.partial = true
			continue // half a document would only draw errors about the other half
		}
		top := &block{Block: &hclsyntax.Block{Type: "document", Body: body}, d: d}
		for _, a := range top.rest() {
			d.errorf(a.NameRange, syntax.UnknownArgument, "Unknown argument", "%q is outside of any block; put it into one, for example locals { %s = … }", a.Name, a.Name)
		}
		blocks = append(blocks, body.Blocks...)
	}
	return blocks
}

// read decodes one object.
func (d *decoder) read(in instance) {
	d.reading = fmt.Sprintf("%s %q", in.Type, in.name)
	readers[in.Type](d, in)
}

// readers has a reader for each type of block in shapes.
var readers = map[string]func(*decoder, instance){
	"cluster": (*decoder).cluster, "node": (*decoder).member, "options": (*decoder).options, "defaults": (*decoder).defaults,
	"fence": (*decoder).fence, "fence_topology": (*decoder).fenceTopology, "resource": (*decoder).topResource, "group": (*decoder).topResource,
	"clone": (*decoder).topResource, "master": (*decoder).topResource, "bundle": (*decoder).topResource, "template": (*decoder).template,
	"location": (*decoder).location, "colocation": (*decoder).colocation, "order": (*decoder).order, "spread": (*decoder).spread,
	"ticket": (*decoder).ticket, "tag": (*decoder).tag, "alert": (*decoder).alert, "acl_role": (*decoder).aclRole,
	"acl_user": (*decoder).aclSubject, "acl_group": (*decoder).aclSubject, "coordination": (*decoder).coordination,
	"job": (*decoder).job, "file": (*decoder).file, "secret": (*decoder).secretBlock, "fleet": (*decoder).fleet, "site": (*decoder).site,
	"attachment": func(d *decoder, in instance) { d.attachment(in.block) },
}

// finishNames fills in the words for completion.
func (d *decoder) finishNames() {
	n := &d.out.Names
	for _, m := range d.out.Policy.Nodes {
		n.Nodes = append(n.Nodes, m.Name)
	}
	for _, name := range d.opt.KnownNodes {
		if !slices.Contains(n.Nodes, name) {
			n.Nodes = append(n.Nodes, name)
		}
	}
	n.Resources = d.names.ofKind("resource", "group", "clone", "bundle")
	n.Constraints = d.names.ofKind("location", "colocation", "order", "ticket")
	n.Fences, n.Templates, n.Tags = d.names.ofKind("fence"), d.names.ofKind("template"), d.names.ofKind("tag")
}
