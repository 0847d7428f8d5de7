// Package plain converts untrusted text, such as a service's output or a parameter value, into one printable
// line. This keeps control characters out of terminals, logs and headers.
package plain
