// Package cib converts between Pacemaker's cluster information base (CIB), an XML document of configuration
// and status, and the types of package policy.
//
// An import also accepts older CIB schemas. An export writes the configuration, including alerts and
// permissions, and ensures that all IDs are valid in XML.
//
// An import preserves values as written, the order of elements where the scheduler uses it to break ties, and
// each object's line number. Anything unsupported is reported as a Problem. Malformed XML produces one error
// with file and line. Every input yields a result or an error: size and depth are limited, and nothing
// outside the document is read.
//
// An exported document reads back as the same configuration, and equal configurations give equal texts.
//
// The package never validates a configuration (that is package policy's task) and never talks to a cluster.
//
//	config, status, problems, err := cib.Import(file, "cib.xml")
//	err = cib.Export(config, os.Stdout)
package cib
