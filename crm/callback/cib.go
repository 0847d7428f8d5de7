package callback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/antchfx/xpath"
)

// scopes are the sections of a CIB that --scope can name.
var scopes = []string{
	"configuration", "crm_config", "nodes", "resources", "constraints", "rsc_defaults", "op_defaults",
	"acls", "alerts", "fencing-topology", "tags", "status",
}

// cibadmin is cibadmin(8) --query: the configuration and the status as the XML that Pacemaker keeps.
func cibadmin(ctx context.Context, c *call) error {
	f := c.flags
	query := f.BoolP("query", "Q", false, "print the CIB")
	create := f.BoolP("create", "C", false, "add a fencing constraint (only for DRBD's fence-peer handler)")
	remove := f.BoolP("delete", "D", false, "remove a fencing constraint that DRBD's fence-peer handler added")
	text := f.StringP("xml-text", "X", "", "the constraint")
	var s selection
	f.StringVarP(&s.scope, "scope", "o", "", "print only this section")
	f.StringVarP(&s.path, "xpath", "A", "", "print the elements that an XPath selects")
	f.BoolVarP(&s.alone, "no-children", "n", false, "omit the children of the selected elements")
	f.BoolVarP(&s.asPaths, "node-path", "e", false, "print the paths of the selected elements instead of their XML")
	seconds := f.IntP("timeout", "t", int(answerLimit.Seconds()), "timeout in seconds")
	c.needless("every node has the whole CIB, and there are no confirmation prompts", "local l", "sync-call s", "force f")
	c.replaced("use 'crm configure load replace FILE' for a whole CIB, or 'crm configure load update FILE' for individual objects", "replace R")
	c.replaced("'crm configure load update FILE' loads a CIB; 'load replace' also removes objects that are not in the file", "modify M", "patch P", "allow-create c", "xml-file x=", "xml-pipe p")
	c.replaced("'crm configure delete NAME' deletes objects", "delete-all d", "erase E")
	c.replaced("use 'crm history' to list configuration versions, and 'crm rollback' to restore a version", "bump B", "upgrade u", "md5-sum 5", "md5-sum-versioned 6", "empty a")
	c.replaced("omit the option; every node has the same CIB, and root can read all of it", "node N=", "user U=", "show-access S")
	if err := c.parse(); err != nil {
		return err
	}
	if _, err := c.oneOf("query", "create", "delete"); err != nil {
		return err
	}
	if *create || *remove {
		if !f.Changed("timeout") {
			*seconds = int(handlerLimit.Seconds())
		}
		ctx, cancel := withSeconds(ctx, *seconds)
		defer cancel()
		return c.changeDRBDFence(ctx, *text, *create)
	}
	if !*query {
		return usage("only --query is supported: use 'crm configure' to change the configuration")
	}
	if c.byDRBD() && !f.Changed("timeout") {
		ctx, cancel := context.WithTimeout(ctx, handlerLimit)
		defer cancel()
		return untilAnswered(ctx, func() error { return c.printCIB(ctx, s) })
	}
	ctx, cancel := withSeconds(ctx, *seconds)
	defer cancel()
	return c.printCIB(ctx, s)
}

// selection is the part of a CIB that is asked for, and how.
type selection struct {
	scope, path    string
	alone, asPaths bool
}

func (s selection) expression() (*xpath.Expr, error) {
	switch {
	case s.path != "":
		return parsePath(s.path)
	case s.scope == "" || s.scope == "all":
		return parsePath("/cib")
	case !slices.Contains(scopes, s.scope):
		return nil, usage(fmt.Sprintf("a CIB has no section %q: use one of %s", s.scope, strings.Join(scopes, ", ")))
	}
	return parsePath("/cib/" + s.scope + " | /cib/configuration/" + s.scope)
}

func (c *call) printCIB(ctx context.Context, s selection) error {
	path, err := s.expression()
	if err != nil {
		return err
	}
	v, err := c.snapshot(ctx)
	if err != nil {
		return err
	}
	root, err := v.document(!c.byAgent() && !c.byDRBD())
	if err != nil {
		return err
	}
	all := newElement("xpath-query")
	found, err := selectFrom(root, path)
	if err != nil {
		return err
	}
	for _, n := range found {
		e := *n.element
		if s.alone {
			e.Children = nil
		}
		all.add(&e)
	}
	switch {
	case len(found) == 0:
		return missing{}
	case s.asPaths:
		for _, n := range found {
			c.line("%s", n.path())
		}
	case len(found) == 1:
		all.Children[0].write(c.out, 0)
	default:
		all.write(c.out, 0)
	}
	return nil
}

var xmlName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z_][\w.-]*$`) })

// maxPath is the length of the longest XPath that is read. The library bounds the nesting.
const maxPath = 8 << 10

// parsePath reads an XPath that selects elements or attributes.
func parsePath(text string) (*xpath.Expr, error) {
	if len(text) > maxPath {
		return nil, usage(fmt.Sprintf("the XPath is longer than %d bytes", maxPath))
	}
	path, err := compilePath(text)
	if err != nil {
		return nil, usage(fmt.Sprintf("the XPath %q cannot be read: %v; write it like //node_state[@crmd='online']//nvpair[@name='x']", text, err))
	}
	return path, nil
}

func compilePath(text string) (path *xpath.Expr, err error) {
	defer catch(&err)
	// The library ignores what follows a whole expression, which would answer half a question.
	// No such rest fits between both kinds of brackets.
	for _, form := range []string{"(" + text + ")", "*[" + text + "]", text} {
		if path, err = xpath.Compile(form); err != nil {
			return nil, err
		}
	}
	if _, ok := path.Evaluate(index(newElement("cib"))).(*xpath.NodeIterator); !ok {
		return nil, errors.New("the expression does not select elements")
	}
	return path, nil
}

// catch turns a panic into an error. The library panics on arguments of the wrong type.
func catch(err *error) {
	if r := recover(); r != nil {
		*err = usage(fmt.Sprint("the XPath cannot be evaluated: ", r))
	}
}

// selectFrom gives the elements that a path selects, in document order. An attribute stands for its
// element, as in cibadmin.
func selectFrom(root *element, path *xpath.Expr) (found []*xmlNode, err error) {
	defer catch(&err)
	for all := path.Select(index(root)); all.MoveNext(); {
		n := all.Current().(*cursor).node
		if n.parent == nil {
			n = n.children[0]
		}
		found = append(found, n)
	}
	slices.SortFunc(found, func(a, b *xmlNode) int { return cmp.Compare(a.order, b.order) })
	return slices.Compact(found), nil
}

// xmlNode is an element with its place in the document.
type xmlNode struct {
	element  *element
	parent   *xmlNode // nil: the document itself
	children []*xmlNode
	sibling  int // its index among the parent's children
	order    int // its number in the document; the following numbers are those of its attributes
}

// index gives a cursor at the document that holds root.
func index(root *element) *cursor {
	order := 0
	var walk func(e *element, parent *xmlNode, sibling int) *xmlNode
	walk = func(e *element, parent *xmlNode, sibling int) *xmlNode {
		n := &xmlNode{element: e, parent: parent, sibling: sibling, order: order}
		order += 1 + len(e.Attrs)
		for i, c := range e.Children {
			n.children = append(n.children, walk(c, n, i))
		}
		return n
	}
	return &cursor{node: walk(new(element).add(root), nil, 0)}
}

// path is an XPath that selects the element alone.
func (n *xmlNode) path() string {
	if n.parent == nil {
		return ""
	}
	path := n.parent.path() + "/" + n.element.XMLName.Local
	if id := n.element.attribute("id"); id != "" {
		return fmt.Sprintf("%s[@id='%s']", path, id)
	}
	return path
}

// cursor is the [xpath.NodeNavigator] of a CIB, which has no text and no name spaces.
type cursor struct {
	node *xmlNode
	attr int // 0: at the element; 1: at its first attribute
}

func (c *cursor) NodeType() xpath.NodeType {
	switch {
	case c.attr > 0:
		return xpath.AttributeNode
	case c.node.parent == nil:
		return xpath.RootNode
	}
	return xpath.ElementNode
}

func (c *cursor) LocalName() string {
	if c.attr > 0 {
		return c.node.element.Attrs[c.attr-1].Name.Local
	}
	return c.node.element.XMLName.Local
}

func (c *cursor) Value() string {
	if c.attr > 0 {
		return c.node.element.Attrs[c.attr-1].Value
	}
	return ""
}

func (c *cursor) Prefix() string            { return "" }
func (c *cursor) Identity() uint64          { return uint64(c.node.order + c.attr) }
func (c *cursor) Copy() xpath.NodeNavigator { return new(*c) }
func (c *cursor) MoveToChild() bool         { return c.moveBelow(c.node, 0) }
func (c *cursor) MoveToFirst() bool         { return c.node.sibling > 0 && c.moveBelow(c.node.parent, 0) }
func (c *cursor) MoveToNext() bool          { return c.moveBelow(c.node.parent, c.node.sibling+1) }
func (c *cursor) MoveToPrevious() bool      { return c.moveBelow(c.node.parent, c.node.sibling-1) }

// moveBelow moves to a child of parent. An attribute has neither children nor siblings.
func (c *cursor) moveBelow(parent *xmlNode, i int) bool {
	if c.attr > 0 || parent == nil || i < 0 || i >= len(parent.children) {
		return false
	}
	c.node = parent.children[i]
	return true
}

func (c *cursor) MoveToParent() bool {
	switch {
	case c.attr > 0:
		c.attr = 0
	case c.node.parent == nil:
		return false
	default:
		c.node = c.node.parent
	}
	return true
}

func (c *cursor) MoveToRoot() {
	for c.MoveToParent() {
	}
}

func (c *cursor) MoveToNextAttribute() bool {
	if c.attr == len(c.node.element.Attrs) {
		return false
	}
	c.attr++
	return true
}

func (c *cursor) MoveTo(other xpath.NodeNavigator) bool {
	*c = *other.(*cursor)
	return true
}
