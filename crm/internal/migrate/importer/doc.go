// Package importer translates the files of a Pacemaker cluster, of keepalived or of cron into one HCL document.
//
// A Pacemaker cluster may be described by its XML configuration (CIB), crmsh commands, shell scripts with pcs
// commands, and corosync.conf. Each format has its own parser package, and the results are combined in one
// [model.Cluster]. The importer adjusts settings that would not work in Holdfast, and encodes the cluster as
// HCL. Packages keepalived and crontab translate their formats separately.
//
// Package paste first removes copy-and-paste artifacts. The format of a file is recognised by its content.
// Malformed input gives one error with its file and line. Anything changed or omitted is reported in a note.
// The HCL is decoded again and compared with what was read, so a translation that alters the meaning is
// noticed.
//
// The package executes no script and reads no file. It consults the agent catalogue if the caller provides
// one.
package importer
