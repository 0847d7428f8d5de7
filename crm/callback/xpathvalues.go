package callback

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// expression is a part of an XPath. Its value is a []*xmlNode in the order of the document,
// a string, a float64 or a bool.
type expression func(focus) any

// focus is the node that an expression is evaluated for, and its place among the candidates.
type focus struct {
	node           *xmlNode
	position, size int
}

// xmlNode is an element or one of its attributes, with its place in the document.
type xmlNode struct {
	element    *element
	attr       *xml.Attr // nil: the node is the element
	parent     *xmlNode
	children   []*xmlNode
	attributes []*xmlNode
	order      int
}

// selectFrom gives the elements that a path selects. An attribute stands for its element,
// as in cibadmin.
func selectFrom(root *element, path expression) []*xmlNode {
	order := 0
	var index func(e *element, parent *xmlNode) *xmlNode
	index = func(e *element, parent *xmlNode) *xmlNode {
		n := &xmlNode{element: e, parent: parent, order: order}
		for i := range e.Attrs {
			n.attributes = append(n.attributes, &xmlNode{element: e, attr: &e.Attrs[i], parent: n, order: order + 1 + i})
		}
		order += 1 + len(e.Attrs)
		for _, c := range e.Children {
			n.children = append(n.children, index(c, n))
		}
		return n
	}
	found := slices.Clone(nodesOf(path(focus{index(new(element).add(root), nil), 1, 1})))
	for i, n := range found {
		if n.attr != nil {
			found[i] = n.parent
		} else if n.parent == nil {
			found[i] = n.children[0]
		}
	}
	return inOrder(found)
}

func inOrder(nodes []*xmlNode) []*xmlNode {
	slices.SortFunc(nodes, func(a, b *xmlNode) int { return cmp.Compare(a.order, b.order) })
	return slices.Compact(nodes)
}

func (n *xmlNode) document() *xmlNode {
	for n.parent != nil {
		n = n.parent
	}
	return n
}

func (n *xmlNode) name() string {
	if n.attr != nil {
		return n.attr.Name.Local
	}
	return n.element.XMLName.Local
}

// path is an XPath that selects the element alone.
func (n *xmlNode) path() string {
	if n.parent == nil {
		return ""
	}
	if id := n.element.attribute("id"); id != "" {
		return fmt.Sprintf("%s/%s[@id='%s']", n.parent.path(), n.name(), id)
	}
	return n.parent.path() + "/" + n.name()
}

func (n *xmlNode) withDescendants(list []*xmlNode) []*xmlNode {
	list = append(list, n)
	for _, c := range n.children {
		list = c.withDescendants(list)
	}
	return list
}

func (n *xmlNode) withAncestors() (list []*xmlNode) {
	for ; n != nil; n = n.parent {
		list = append(list, n)
	}
	return list
}

// siblings are those after a node (direction 1) or before it (-1), the nearest first.
func (n *xmlNode) siblings(direction int) (list []*xmlNode) {
	if n.parent == nil || n.attr != nil {
		return nil
	}
	all := n.parent.children
	for i := slices.Index(all, n) + direction; i >= 0 && i < len(all); i += direction {
		list = append(list, all[i])
	}
	return list
}

// axes give the nodes that a step reaches, in the order in which positions count.
var axes = map[string]func(*xmlNode) []*xmlNode{
	"self":               func(n *xmlNode) []*xmlNode { return []*xmlNode{n} },
	"child":              func(n *xmlNode) []*xmlNode { return n.children },
	"attribute":          func(n *xmlNode) []*xmlNode { return n.attributes },
	"descendant":         func(n *xmlNode) []*xmlNode { return n.withDescendants(nil)[1:] },
	"descendant-or-self": func(n *xmlNode) []*xmlNode { return n.withDescendants(nil) },
	"parent":             func(n *xmlNode) []*xmlNode { up := n.parent.withAncestors(); return up[:min(1, len(up))] },
	"ancestor":           func(n *xmlNode) []*xmlNode { return n.parent.withAncestors() },
	"ancestor-or-self":   (*xmlNode).withAncestors,
	"following-sibling":  func(n *xmlNode) []*xmlNode { return n.siblings(1) },
	"preceding-sibling":  func(n *xmlNode) []*xmlNode { return n.siblings(-1) },
}

// follow is one step of a path: the nodes of a name on an axis for which the predicates hold.
func follow(from expression, axis func(*xmlNode) []*xmlNode, name string, predicates []expression) expression {
	return func(f focus) any {
		var found []*xmlNode
		for _, start := range nodesOf(from(f)) {
			var named []*xmlNode
			for _, n := range axis(start) {
				if name == "node()" || name == n.name() || name == "*" && n.parent != nil {
					named = append(named, n)
				}
			}
			found = append(found, filter(named, predicates)...)
		}
		return inOrder(found)
	}
}

func filter(nodes []*xmlNode, predicates []expression) []*xmlNode {
	for _, predicate := range predicates {
		var kept []*xmlNode
		for i, n := range nodes {
			value := predicate(focus{n, i + 1, len(nodes)})
			if position, isNumber := value.(float64); isNumber {
				value = position == float64(i+1)
			}
			if truthOf(value) {
				kept = append(kept, n)
			}
		}
		nodes = kept
	}
	return nodes
}

var pathFunctions = map[string]struct {
	arguments int
	call      func(focus, []any) any
}{
	"position":    {0, func(f focus, _ []any) any { return float64(f.position) }},
	"last":        {0, func(f focus, _ []any) any { return float64(f.size) }},
	"name":        {0, func(f focus, _ []any) any { return f.node.name() }},
	"local-name":  {0, func(f focus, _ []any) any { return f.node.name() }},
	"not":         {1, func(_ focus, v []any) any { return !truthOf(v[0]) }},
	"count":       {1, func(_ focus, v []any) any { return float64(len(nodesOf(v[0]))) }},
	"string":      {1, func(_ focus, v []any) any { return textOf(v[0]) }},
	"number":      {1, func(_ focus, v []any) any { return numberOf(v[0]) }},
	"contains":    {2, func(_ focus, v []any) any { return strings.Contains(textOf(v[0]), textOf(v[1])) }},
	"starts-with": {2, func(_ focus, v []any) any { return strings.HasPrefix(textOf(v[0]), textOf(v[1])) }},
}

func operate(operator string, left, right any) any {
	switch operator {
	case "or":
		return truthOf(left) || truthOf(right)
	case "and":
		return truthOf(left) && truthOf(right)
	case "|":
		return inOrder(slices.Concat(nodesOf(left), nodesOf(right)))
	}
	for _, a := range operands(left, right) {
		for _, b := range operands(right, left) {
			if compare(operator, a, b) {
				return true
			}
		}
	}
	return false
}

// operands are the values for which a comparison with other is tried: one for each node of a set.
func operands(value, other any) []any {
	nodes, isSet := value.([]*xmlNode)
	if !isSet {
		return []any{value}
	}
	if is[bool](other) {
		return []any{len(nodes) > 0}
	}
	list := make([]any, len(nodes))
	for i := range nodes {
		list[i] = textOf(nodes[i : i+1])
	}
	return list
}

func compare(operator string, a, b any) bool {
	x, y := numberOf(a), numberOf(b)
	switch operator {
	case "<":
		return x < y
	case "<=":
		return x <= y
	case ">":
		return x > y
	case ">=":
		return x >= y
	}
	equal := a == b
	if is[bool](a) || is[bool](b) {
		equal = truthOf(a) == truthOf(b)
	} else if is[float64](a) || is[float64](b) {
		equal = x == y
	}
	return equal == (operator == "=")
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

func nodesOf(value any) []*xmlNode {
	nodes, _ := value.([]*xmlNode)
	return nodes
}

// textOf is a value as a string. Elements have no text here.
func textOf(value any) string {
	nodes, isSet := value.([]*xmlNode)
	switch {
	case !isSet:
		return fmt.Sprint(value)
	case len(nodes) > 0 && nodes[0].attr != nil:
		return nodes[0].attr.Value
	}
	return ""
}

// numberOf is a value as a number. The score INFINITY is none, as in XPath.
func numberOf(value any) float64 {
	if truth, ok := value.(bool); ok {
		return map[bool]float64{true: 1}[truth]
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(textOf(value)), 64)
	if err != nil || math.IsInf(number, 0) {
		return math.NaN()
	}
	return number
}

func truthOf(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case float64:
		return v != 0 && !math.IsNaN(v)
	case string:
		return v != ""
	}
	return len(nodesOf(value)) > 0
}
