// Package examples embeds the example configurations in its subdirectories, which "crm new" uses as
// templates.
package examples

import "embed"

// Files are the examples.
//
//go:embed */*.hcl
var Files embed.FS
