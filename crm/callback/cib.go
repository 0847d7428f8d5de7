package callback

import (
	"context"
	"fmt"
	"slices"
	"strings"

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
	var s selection
	f.StringVarP(&s.scope, "scope", "o", "", "print one section alone")
	f.StringVarP(&s.path, "xpath", "A", "", "print the elements that an XPath selects")
	f.BoolVarP(&s.alone, "no-children", "n", false, "without what is inside of them")
	f.BoolVarP(&s.asPaths, "node-path", "e", false, "print their paths instead")
	seconds := f.IntP("timeout", "t", int(answerLimit.Seconds()), "how many seconds the answer may take")
	c.needless("every node has the whole CIB, and nothing is asked", "local l", "sync-call s", "force f")
	c.replaced("'crm configure load replace FILE' takes a whole CIB, and 'crm configure load update FILE' single objects", "replace R")
	c.replaced("'crm configure load update FILE' takes a CIB, and 'load replace' also removes what that lacks", "create C", "modify M", "patch P", "allow-create c", "xml-text X=", "xml-file x=", "xml-pipe p")
	c.replaced("'crm configure delete NAME' deletes objects", "delete D", "delete-all d", "erase E")
	c.replaced("'crm history' and 'crm rollback' know the versions of the configuration", "bump B", "upgrade u", "md5-sum 5", "md5-sum-versioned 6", "empty a")
	c.replaced("every node has the same CIB, and root reads all of it", "node N=", "user U=", "show-access S")
	if err := c.parse(); err != nil {
		return err
	}
	if !*query {
		return usage("only --query is answered here: 'crm configure' changes the configuration")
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
		return nil, usage(fmt.Sprintf("a CIB has no section %q: there are %s", s.scope, strings.Join(scopes, ", ")))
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
	root, err := v.document(!c.byAgent())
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
