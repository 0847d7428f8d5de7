// Package plain makes what others wrote, such as a service's last words or a
// parameter's value, safe to show: one printable line, whatever it was. No
// control character in it reaches a terminal, a log line or a header.
package plain
