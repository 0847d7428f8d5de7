package config

import (
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
)

// setAlertMeta are the meta-attributes of alerts and recipients.
var setAlertMeta = setKind{what: "meta-attribute", scope: inOptions, known: map[string]valueKind{
	"timeout": isTimeout, "timestamp-format": anyValue, "enabled": isBoolean,
}}

var eventKinds = []string{"nodes", "fencing", "resources", "servers", "attributes", "jobs", "job-failed", "job-missed", "job-late"}

// selectable is what an alert of a kind can select.
func selectable(kind string) []string {
	switch kind {
	case "webhook":
		return append(slices.Clone(eventKinds), "history")
	case "otlp":
		return []string{"traces", "logs"}
	}
	return eventKinds
}

// Posts says whether an alert's recipients are web addresses. These are never shown.
func (a Alert) Posts() bool { return a.Kind == "webhook" || a.Kind == "otlp" }

// alertArguments depend on the kind of the alert. They exclude url and secret, which may refer to secrets.
func alertArguments(a *Alert) table {
	t := table{arg("description", &a.Description, asValue)}
	switch a.Kind {
	case "script":
		t = append(t, arg("path", &a.Path, required(asValue, `"/etc/holdfast/alert.sh"`)))
	case "mail":
		t = append(t,
			arg("to", &a.To, required(asValue, `"ops@example.com"`)),
			arg("from", &a.From, asValue),
			arg("smtp", &a.SMTP, required(asValue, `"smtp.example.com:587"`)),
		)
	}
	return t
}

// selectionArguments choose the events of an alert.
func selectionArguments(a *Alert) table {
	return table{
		arg("select", &a.Select, asList),
		arg("select-attributes", &a.SelectAttributes, asList),
	}
}

func recipientArguments(r *Recipient) table {
	return table{arg("description", &r.Description, asValue)}
}

// alert reads an alert.
func (d *decoder) alert(b instance) {
	a := Alert{Name: b.name, Kind: b.label(0), Pos: posOf(b.head())}
	if kinds := []string{"script", "mail", "webhook", "otlp"}; !slices.Contains(kinds, a.Kind) {
		d.errorf(b.LabelRanges[0], syntax.UnknownArgument, "Unknown alert", "there is no alert %q.%s", a.Kind, orKnown(a.Kind, kinds))
		return
	}
	alertArguments(&a).read(b.block)
	switch a.Kind {
	case "mail":
		d.mailAddress(b.block, "to", a.To)
		d.mailAddress(b.block, "from", a.From)
	case "webhook":
		if b.attr("url") == nil {
			b.required("url", `"https://pager.example.com/hook"`)
		}
		a.URL = d.alertSecret(b, "url")
		a.Secret = d.alertSecret(b, "secret")
	case "otlp":
		if b.attr("url") == nil {
			b.required("url", `"http://collector.example.com:4318"`)
		}
		a.URL = d.alertSecret(b, "url")
		if strings.HasSuffix(a.URL, "/v1/traces") || strings.HasSuffix(a.URL, "/v1/logs") {
			d.errorf(b.Body.Attributes["url"].Expr.Range(), syntax.WrongValue, "Wrong address", "url must be the collector's base address; /v1/traces and /v1/logs are appended automatically")
		}
	}
	selectionArguments(&a).read(b.block)
	for _, s := range a.Select {
		if known := selectable(a.Kind); !slices.Contains(known, s) {
			d.errorf(b.Body.Attributes["select"].Expr.Range(), syntax.WrongValue, "Wrong value", "%q is not an event type for this alert.%s", s, orKnown(s, known))
		}
	}
	a.Params, a.Meta = d.alertSets(b.block, a.Name)
	for _, r := range b.blocks("recipient") {
		if !r.labels("VALUE") {
			continue
		}
		to := Recipient{Value: r.label(0)}
		recipientArguments(&to).read(r)
		if a.Kind == "mail" && !onOneLine(to.Value) {
			d.errorf(r.LabelRanges[0], syntax.WrongValue, "Wrong address", "a mail address must be a single line")
		}
		to.Params, to.Meta = d.alertSets(r, a.Name)
		r.text("id")
		r.done()
		a.Recipients = append(a.Recipients, to)
	}
	b.done()
	d.out.Alerts = append(d.out.Alerts, a)
}

// alertSecret reads an argument that is never shown: text, or a secret of the nodes. With
// most chat services, anyone who knows a webhook's address may post there.
func (d *decoder) alertSecret(b instance, name string) string {
	at := b.attr(name)
	if at == nil {
		return ""
	}
	s, ok := d.scalar(at.Expr, b.ctx)
	if !ok || s.null {
		return ""
	}
	d.masked[maskKey(b.name, name)] = true
	if name == "url" && !s.ref && !webAddress(s.text) {
		d.warnf(s.rng, syntax.WrongValue, "Wrong address", "url must be an address such as \"https://pager.example.com/hook\"")
	}
	return s.param()
}

func webAddress(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}

// mailAddress refuses an address that would add lines to the head of a mail.
func (d *decoder) mailAddress(b *block, name, text string) {
	if !onOneLine(text) {
		d.errorf(b.Body.Attributes[name].Expr.Range(), syntax.WrongValue, "Wrong address", "%s must be a mail address on a single line", name)
	}
}

func onOneLine(text string) bool { return !strings.ContainsFunc(text, unicode.IsControl) }

// alertSets reads the parameters and meta-attributes of an alert or recipient.
func (d *decoder) alertSets(b *block, owner string) (params, meta map[string]string) {
	params = static.Flat(d.nvsets(b, "params", owner+"-params", setKind{what: "parameter", secrets: true, owner: owner, scope: inOptions}))
	meta = static.Flat(d.nvsets(b, "meta", owner+"-meta", setAlertMeta))
	return params, meta
}
