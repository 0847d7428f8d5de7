// Package model holds a configuration while it is being imported, and the pieces
// of syntax that crmsh and pcs have in common: NAME=VALUE pairs, agent names,
// scores and rule expressions.
//
// The reader of each format adds to one [Cluster]. The cluster remembers where each object was defined and
// which comments preceded it, so that the HCL can keep the order and the comments of the source, and
// diagnostics can name source lines.
package model
