package keepalived

import (
	"cmp"
	"net"
	"slices"
	"strconv"
)

// mail translates notification_email. keepalived sends nothing without a relay, or unless
// smtp_alert asks for it; real servers ask by default.
func (t *translator) mail() {
	list, relay, sender := t.global.last("notification_email"), t.global.last("smtp_server"), t.global.last("notification_email_from")
	items := t.global.items("notification_email")
	var recipients []string
	for _, item := range slices.Concat(items, []*statement{list}) {
		if item != nil {
			recipients = append(recipients, slices.DeleteFunc(slices.Clone(item.words), func(word string) bool { return word == "notification_email" })...)
		}
	}
	wanted := t.wantsMail()
	if len(recipients) == 0 {
		return
	}
	if relay == nil || !wanted {
		t.remark(list, `alert "mail" "admins" { … }`, "notification_email is left out: keepalived sent no mail, because that requires both smtp_server and smtp_alert. To receive mail, add:")
		return
	}
	b := newBlock("alert", "mail", t.name("notification_email", list))
	b.comments = []string{` This alert also sends mail for every resource start and stop. To receive less mail, add select = ["nodes", "fencing", "servers"].`}
	b.setText("to", recipients[0], list)
	b.setText("from", t.value(sender), sender)
	b.setText("smtp", net.JoinHostPort(relay.word(1), strconv.Itoa(int(cmp.Or(t.port(relay, relay.word(2)), 25)))), relay)
	for i, other := range recipients {
		if slices.Index(recipients, other) == i && i > 0 {
			b.add(newBlock("recipient", other))
		}
	}
	defs := t.top[slices.IndexFunc(t.top, func(s *statement) bool { return s.is("global_defs") })]
	t.output[defs] = append(t.output[defs], b)
}

func (t *translator) wantsMail() (wanted bool) {
	for _, top := range t.top {
		top.walk(func(s *statement) {
			wanted = wanted || s.is("real_server")
			if s.is("smtp_alert", "smtp_alert_vrrp", "smtp_alert_checker") {
				s.used, wanted = true, wanted || switchedOn(s)
			}
		})
	}
	return wanted
}
