// Package importer translates the files of a Pacemaker cluster, of keepalived or of cron into one HCL document.
//
//	CIB ─────────── cib ───────┐
//	crmsh text ──── crmtext ───┤
//	shell script ── script, pcs ┼─ model.Cluster ─ adapt ─ config.Encode ─ layout ─ check
//	corosync.conf ─ corosync ──┘
//	keepalived.conf ─ keepalived ─ check
//	crontabs ─ crontab ─ config.Encode ─ check
//
// Package paste first undoes what copying has done to a text. The format of a file is recognised by its content. Malformed input gives one
// error with its file and line. Whatever is changed or left out gives a remark.
// The HCL is decoded again and compared with what was read, so a translation that
// alters the meaning is noticed.
//
// The package runs no command of a script and reads no file. It asks the agent
// catalogue, if it is given one.
package importer
