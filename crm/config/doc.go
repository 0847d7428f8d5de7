// Package config implements Holdfast's HCL configuration language. It decodes documents into policy.Config
// and related types, and tracks source positions for diagnostics.
//
// A cluster stores the documents that administrators wrote, comments included,
// beside what they decode to. Decode turns a Set of documents into a Decoded,
// or into diagnostics that name file, line and columns and say what to do:
//
//	Error: Unknown resource [unknown-name]
//	  on nginx.hcl line 5, in resource "vip" "web_ip":
//	   5:   with = [ngnix]
//	there is no resource named "ngnix". Did you mean "nginx"?
//
// Decode checks the size limits, parses the documents, evaluates variables and locals, and expands for_each.
// It then collects the names of all objects, and decodes each block with a function for that block type,
// called a block reader. Finally it checks resource parameters against the agents' metadata and runs the
// lints.
//
// The block readers define the schema: an argument that no reader requests is reported as unknown, with a
// spelling suggestion. The codes of their diagnostics are in crm/internal/language/syntax. The lints, which
// check the result as a whole, are in crm/internal/language/lint.
//
// The language is stricter than Pacemaker, so an imported configuration may contain a value that would be
// refused. The import marks such a value with the word "literal". It is then accepted with a warning (see
// literal.go).
//
// SetMeta, AddBlock, DeleteObject and similar functions edit a document and preserve the surrounding text;
// FromPolicy writes a configuration as canonical HCL; Format lays text out; Diff compares two configurations
// object by object; Rebase merges two edits of one base.
//
// Equal documents and options give equal results. No text, however hostile, makes this package panic, hang or
// fill the memory: depth, size and repetition have limits (see limits.go). Functions of the language have no
// side effects.
//
// The package never reads a file, the network or the clock. Information about agents comes from the caller's
// AgentCatalog. Secrets are never resolved: secret("name") stays the reference "secret:name", and plain text
// that looks like one is escaped (see crm/internal/access/secretref). Values that must not be shown are
// masked in everything that this package renders.
package config
