package state

import (
	"strconv"
	"strings"
)

// Typed returns the record with its typed fields. Log formats 7 and 8 stored only a sentence, so there they are read from it.
func (r AuditRecord) Typed() AuditRecord {
	if r.Action != "" {
		return r
	}
	r.Action = AuditOther
	for _, f := range auditForms {
		if found, ok := scan(r.What, f.form); ok {
			r.Action, r.Node, r.Resource = f.action, found['N'], found['R']
			r.Version, _ = strconv.ParseInt(found['V'], 10, 64) // 0 where there is none
			r.Settings = auditedSettings.Replace(found['S'])
			break
		}
	}
	if r.Action == AuditQuarantine {
		r.Settings = "standby=true"
	}
	return r
}

// mayBeAbout spares most old records from being read when one object is looked for.
func (r AuditRecord) mayBeAbout(name string) bool {
	return r.Action != "" || strings.Contains(r.What, name)
}

// auditForms are those sentences. The first that fits counts. $N is a node, $R a resource, $V a version and $_
// another word; $S is the settings, and $* any rest.
var auditForms = []struct {
	action AuditAction
	form   string
}{
	{AuditConfig, "configuration version $V: $*"},
	{AuditQuarantine, "node $N: standby, for it was $*"},
	{AuditSetting, "node $N: $S"},
	{AuditSetting, "the cluster: $S"},
	{AuditOther, "resource $R: server $*"},
	{AuditSetting, "resource $R: $S"},
	{AuditOther, "node $N $*"},
	{AuditOther, "resource $R $*"},
	{AuditOther, "fencing of $N requested"},
	{AuditOther, "failed fencings of $N forgotten"},
	{AuditOther, "restart of $R"},
	{AuditOther, "manual rule $_ $R on $N, score $*"},
	{AuditOther, "manual rules of $R removed$*"},
	{AuditOther, "move $R to $N"},
	{AuditOther, "cleanup of all resources on $N"},
	{AuditOther, "cleanup of $R on all nodes"},
	{AuditOther, "cleanup of $R on $N"},
	{AuditOther, "the removed resource $R is left running on $N"},
	{AuditOther, "$_ said that $N was off$*"},
	{AuditOther, "$* confirmed that node $N is off"},
	{AuditOther, "$* took over from $N"},
	{AuditDraft, "$_ the draft $_"},
	{AuditCredential, "$_ the certificate $*"},
	{AuditCredential, "ended the sessions of $*"},
}

var auditedSettings = strings.NewReplacer(" on, until a person ends it", "=true", " until reboot", "", "as configured", "", " on", "=true", " off", "=false", ", ", ",")

// scan matches a text against a form. Regular expressions would have to be compiled at every start of the program.
func scan(text, form string) (found map[byte]string, ok bool) {
	for {
		literal, rest, more := strings.Cut(form, "$")
		if text, ok = strings.CutPrefix(text, literal); !ok || !more {
			return found, ok && text == ""
		}
		name, end := rest[0], len(text)
		form = rest[1:]
		if next, _, _ := strings.Cut(form, "$"); next != "" {
			end = strings.Index(text, next)
		}
		if end < 0 || name != '*' && name != 'S' && strings.Contains(text[:end], " ") {
			return nil, false
		}
		if found == nil {
			found = map[byte]string{}
		}
		found[name], text = text[:end], text[end:]
	}
}

// formerAuditWording has the sentences of log formats before 10, which all members of a mixed cluster must store alike.
var formerAuditWording = map[string]string{
	"job %s: run %d was started manually":                         "job %s: run %d by hand",
	"node %s is no longer leaving the cluster":                    "node %s stays after all",
	"roll %d: %s is done and healthy":                             "roll %d: %s is done, and well",
	"roll %d was resumed":                                         "roll %d goes on",
	"resource %s was removed, together with its manual settings":  "resource %s is gone, and with it what was asked of it",
	"resource %s keeps the manual settings of its former name %s": "resource %s keeps what was set by hand under the name %s",
	"the cluster shutdown was cancelled":                          "the cluster goes on after all",
}
