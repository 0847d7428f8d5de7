// Package replicated contains the code shared by the resource agents for replicated databases. It gives them
// access to cluster state, runs database programs as the database's owner, and runs long tasks, such as an
// initial copy, in the background while the instance is reported as started.
package replicated
