// Package settings defines the configuration's fleet block, which controls who may run commands on the nodes.
// It performs no I/O.
package settings

// Fleet is the block. Its zero value is the default.
type Fleet struct {
	// Off says that no node runs commands or copies files for "crm run", "cp", "get", "diff" and "roll".
	Off bool `json:"off,omitempty"`
	// Allow has, by Unix group, the patterns of the commands that its members may run without the role configure.
	Allow map[string][]string `json:"allow,omitempty"`
}
