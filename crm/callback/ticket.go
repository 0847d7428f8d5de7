package callback

import "context"

// crmTicket is crm_ticket(8) for a cluster that refuses tickets: lists are empty, and a question
// about one finds none.
func crmTicket(ctx context.Context, c *call) error {
	for _, spec := range []string{"info l", "details L", "raw w", "query-xml q", "constraints c"} {
		c.declare(spec, "list the tickets (always empty, because tickets are not supported)")
	}
	c.declare("ticket t=", "the ticket")
	c.declare("get-attr G=", "print an attribute of a ticket")
	other := c.flags.StringP("default", "d", "", "the value to print if the attribute is not set")
	c.needless("there are no confirmation prompts or explanatory messages", "quiet Q", "force f")
	c.replaced("this version does not support tickets; to fail over between sites, use 'crm resource stop' on one site and 'crm resource start' on the other",
		"grant g", "revoke r", "standby s", "activate a", "set-attr S=", "delete-attr D=", "cleanup C", "attr-value v=", "set-name n=", "nvpair i=")
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf("info", "details", "raw", "query-xml", "constraints", "get-attr")
	if err != nil {
		return err
	}
	if verb == "" {
		return usage("specify --info, --details or --get-attr")
	}
	if _, err := c.members(ctx); err != nil {
		return err
	}
	switch {
	case verb == "get-attr" && c.flags.Changed("default"):
		c.line("%s", *other)
	case verb == "get-attr" || verb == "query-xml" || verb == "constraints" || c.flags.Changed("ticket"):
		return missing{}
	}
	return nil
}
