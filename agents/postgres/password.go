package postgres

import "strings"

// The server logs primary_conninfo when it changes, and every user can read a program's arguments. So
// connection strings name a password file (PostgreSQL's manual, "The Password File"), which is read anew
// for each connection.

// takeOverPassword gives the watch and the job this request's password. That is usually a node's secret, which changes
// without an operation.
func (op operation) takeOverPassword() {
	last := op.hold.latest.Load()
	if last == nil || op.s.replPass == "" || op.s.replPass == last.replPass {
		return
	}
	s := *last
	s.replPass = op.s.replPass
	op.hold.latest.CompareAndSwap(last, &s)
}

// writePassword brings the password file up to date.
func (a *Agent) writePassword(s settings) error {
	h := a.holds.Of(s.name)
	h.password.Lock()
	defer h.password.Unlock()
	if latest := h.latest.Load(); latest != nil {
		s.replPass = latest.replPass
	}
	if s.replPass == "" {
		return nil
	}
	_, err := a.writeRunFile(s, s.passFile, "*:*:*:*:"+strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(s.replPass)+"\n")
	return err
}
