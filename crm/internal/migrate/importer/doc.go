// Package importer translates the files of a Pacemaker cluster, of keepalived or of cron into one HCL document.
//
//	CIB ─────────── cib ───────┐
//	crmsh text ──── crmtext ───┤
//	shell script ── script, pcs ┼─ model.Cluster ─ adapt ─ config.Encode ─ layout ─ check
//	corosync.conf ─ corosync ──┘
//	keepalived.conf ─ keepalived ─ check
//	crontabs ─ crontab ─ config.Encode ─ check
//
// Package paste first removes copy-and-paste artifacts. The format of a file is recognised by its content.
// Malformed input gives one error with its file and line. Anything changed or omitted is reported in a note.
// The HCL is decoded again and compared with what was read, so a translation that alters the meaning is
// noticed.
//
// The package executes no script and reads no file. It consults the agent catalogue if the caller provides
// one.
package importer
