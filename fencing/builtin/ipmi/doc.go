// Package ipmi is a fence device that controls a machine's power through its baseboard management controller
// (BMC). It implements IPMI 2.0 over LAN natively, without fence_ipmilan or ipmitool.
//
// Each request opens a session with IPMI's RAKP handshake, using cipher suite 17 or 3. It then sends chassis
// commands to read or switch the power, and retransmits each command until the BMC responds.
//
// A response is accepted only if it is authenticated with the password and matches the current session and
// request. No input can cause a panic or extend a timeout. The session is closed after each request, because
// a BMC supports only a few.
//
// It never falls back to a session without authentication, integrity and
// encryption: cipher suite 0, or IPMI 1.5.
package ipmi
