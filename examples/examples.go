// Package examples embeds the example configurations in its subdirectories, which "crm new" uses as
// templates.
package examples

import "embed"

// Files are the examples. "crm new" appends a file NAME.option to the template beside it if the variable NAME is set.
//
//go:embed */*.hcl */*.option
var Files embed.FS
