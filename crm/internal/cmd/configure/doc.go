// Package configure implements the crm commands that read and change the configuration: apply, plan,
// configure, cib, import.
package configure
