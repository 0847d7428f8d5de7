// Package configure has the commands that read and change the configuration: apply, plan, configure, cib, import.
package configure
