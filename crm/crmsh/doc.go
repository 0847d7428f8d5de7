// Package crmsh translates configuration commands of crmsh, the Pacemaker shell, into edits of HCL documents.
// For example,
//
//	primitive ip IPaddr2 ip=10.0.0.100 op monitor interval=5s
//
// becomes
//
//	resource "ocf:heartbeat:IPaddr2" "ip" {
//	  ip = "10.0.0.100"
//	  op "monitor" { interval = "5s" }
//	}
//
// The package performs no I/O. Package config interprets and validates the resulting documents, including
// agent parameters.
package crmsh
