package state

import "testing"

func TestCommandsPushNoChangeOutOfTheAudit(t *testing.T) {
	change := AuditRecord{Action: AuditSetting, What: "node n1: standby"}
	tr := &transition{s: &State{Audit: []AuditRecord{change}}, c: &Command{Log: 9}}
	for range 2 * keepAudit {
		tr.recordExec(&RecordExec{What: "run uptime", Nodes: "n1"})
	}
	if got := tr.s.Audit; got[0] != change || len(got) != 1+keepExecs {
		t.Errorf("%d records, the first is %+v", len(got), got[0])
	}
}
