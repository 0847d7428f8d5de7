// Package ipmi is a fence device that controls a machine's power through its baseboard management controller
// (BMC). It implements IPMI 2.0 over LAN natively, without fence_ipmilan or ipmitool.
//
//	device.go    parameters, power: chassis status and control
//	login.go     a session: open, RAKP 1 to 4
//	session.go   commands within it, sent again until answered
//	packet.go    packet encoding and validation
//	suite.go     keys and codes of cipher suites 17 and 3
//
// A response is accepted only if it is authenticated with the password and matches the current session and
// request. No input can cause a panic or extend a timeout. The session is closed after each request, because
// a BMC supports only a few.
//
// It never falls back to a session without authentication, integrity and
// encryption: cipher suite 0, or IPMI 1.5.
package ipmi
