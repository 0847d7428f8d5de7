package callback

import (
	"context"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// ticketCall is one call of crm_ticket(8).
type ticketCall struct {
	*call
	ticket string
}

func crmTicket(ctx context.Context, c *call) error {
	var verbs []string
	for _, flag := range [][2]string{
		{"info l", "list the tickets"},
		{"details L", "list the tickets with their attributes"},
		{"raw w", "list the names of the tickets"},
		{"query-xml q", "print the state of the tickets as XML"},
		{"constraints c", "print the ticket constraints as XML"},
		{"grant g", "grant the ticket to this cluster"},
		{"revoke r", "revoke the ticket"},
		{"standby s", "put the ticket in standby"},
		{"activate a", "end the standby of the ticket"},
		{"cleanup C", "revoke the ticket and forget its state"},
		{"get-attr G=", "print an attribute of the ticket"},
		{"set-attr S=", "set an attribute of the ticket"},
		{"delete-attr D=", "delete an attribute of the ticket"},
	} {
		verbs = append(verbs, c.declare(flag[0], flag[1]).Name)
	}
	t := &ticketCall{call: c}
	c.flags.StringVarP(&t.ticket, "ticket", "t", "", "the ticket")
	c.declare("attr-value v=", "the value for --set-attr")
	c.declare("default d=", "the value to print if the attribute is not set")
	c.declare("force f", "confirm a grant, a revocation or a cleanup, even if it fences a node")
	c.needless("queries print only the value", "quiet Q")
	c.replaced("the attributes of a ticket are not grouped in sets", "set-name n=", "nvpair i=")
	if err := c.parse(); err != nil {
		return err
	}
	verb, err := c.oneOf(verbs...)
	if err != nil {
		return err
	}
	return t.dispatch(ctx, verb)
}

func (t *ticketCall) value(flag string) string { return t.flags.Lookup(flag).Value.String() }

func (t *ticketCall) dispatch(ctx context.Context, verb string) error {
	switch {
	case verb == "":
		return usage("specify an action, such as --info, --grant or --revoke")
	case t.flags.Changed("ticket") && !policy.ValidTicketName(t.ticket):
		return usage(fmt.Sprintf("%.60q is not a valid ticket name", t.ticket))
	case verb == "info" || verb == "details" || verb == "raw" || verb == "get-attr":
		return t.query(ctx, verb)
	case verb == "query-xml":
		return t.printElements(ctx, "ticket_state", "id")
	case verb == "constraints":
		return t.printElements(ctx, "rsc_ticket", "ticket")
	case t.ticket == "":
		return usage("--" + verb + " requires --ticket")
	case verb == "set-attr" && t.value("attr-value") == "":
		return usage("--set-attr requires --attr-value")
	case verb == "set-attr":
		return t.setAttribute(ctx, t.value(verb), t.value("attr-value"))
	case verb == "delete-attr":
		return t.setAttribute(ctx, t.value(verb), "")
	case verb == "standby" || verb == "activate":
		return t.changeBy(ctx, "ticket", verb, "--", t.ticket)
	case t.value("force") != "true":
		return usage("--" + verb + " changes which site may run the ticket's resources: check the other sites, and confirm with --force")
	}
	t.yes = true
	return t.changeBy(ctx, "--force", "ticket", strings.Replace(verb, "cleanup", "delete", 1), "--", t.ticket)
}

// printElements puts the ticket's name into a query. A valid name contains no quotes.
func (t *ticketCall) printElements(ctx context.Context, element, key string) error {
	if t.ticket != "" {
		element += "[@" + key + "='" + t.ticket + "']"
	}
	return t.printCIB(ctx, selection{path: "//" + element})
}

func (t *ticketCall) setAttribute(ctx context.Context, name, value string) error {
	_, err := t.daemon.ChangeTicket(ctx, t.ticket, "update", api.TicketRequest{Attributes: map[string]string{name: value}}, false)
	return err
}

func (t *ticketCall) query(ctx context.Context, verb string) error {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	all, err := t.daemon.Tickets(ctx)
	if err != nil {
		return err
	}
	named := kept(all, func(k api.Ticket) bool { return k.Name == t.ticket })
	switch {
	case verb == "get-attr" && len(named) > 0 && ticketAttributes(named[0])[t.value(verb)] != "":
		t.line("%s", ticketAttributes(named[0])[t.value(verb)])
	case verb == "get-attr" && t.flags.Changed("default"):
		t.line("%s", t.value("default"))
	case verb == "get-attr" || t.ticket != "" && len(named) == 0:
		return missing{}
	case t.ticket != "":
		t.list(named, verb)
	default:
		t.list(all, verb)
	}
	return nil
}

func (t *ticketCall) list(tickets []api.Ticket, verb string) {
	for _, k := range tickets {
		if verb == "raw" {
			t.line("%s", k.Name)
		} else {
			t.line("%s\t%s", k.Name, ticketLine(k, verb == "details"))
		}
	}
}

func ticketAttributes(k api.Ticket) map[string]string {
	all := map[string]string{"id": k.Name, "granted": strconv.FormatBool(k.Granted), "standby": strconv.FormatBool(k.Standby)}
	if maps.Copy(all, k.Attributes); !k.LastGranted.IsZero() {
		all["last-granted"] = strconv.FormatInt(k.LastGranted.Unix(), 10)
	}
	return all
}

func ticketStatus(k api.Ticket) string {
	if k.Granted {
		return "granted"
	}
	return "revoked"
}

func ticketLine(k api.Ticket, details bool) string {
	line := ticketStatus(k)
	if k.Standby {
		line += " [standby]"
	}
	if all := ticketAttributes(k); details {
		line += " (" + strings.Join(lists.Map(mapkeys.Sorted(all), func(name string) string { return name + "=" + plain.OneLine(all[name]) }), ", ") + ")"
	} else if !k.LastGranted.IsZero() {
		line += " last-granted=" + k.LastGranted.Local().Format(time.ANSIC)
	}
	return line
}

// ticketsBlock is the section "tickets" of crm_mon.
func ticketsBlock(st *api.Status) block {
	b := block{title: "Tickets"}
	for _, k := range st.Tickets {
		b.item(1, "%s\t%s", k.Name, ticketLine(k, false))
	}
	return b
}

func ticketsXML(st *api.Status) *element {
	all := newElement("tickets")
	for _, k := range st.Tickets {
		all.add(newElement("ticket", "id", k.Name, "status", ticketStatus(k), "standby", k.Standby))
	}
	return all
}
