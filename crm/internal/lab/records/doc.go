// Package records checks a cluster's two main guarantees from outside: no acknowledged write is lost, and a
// service never runs twice.
//
// [Write] runs in a host as the service under test. It appends numbered records to a file, and reports
// each one after fsync. The [Observer] runs outside the hosts, and relies neither on their clocks nor
// on the cluster's own view:
//
//   - A record is lost if it was reported, and a later writer does not find it or overwrites it.
//   - A new writer reads the file when it starts. If an earlier writer reports a record that was not in the
//     file then, both writers were running concurrently.
//
// Files are identified by their path, so a path must name the same data on all hosts.
package records
