// Package verdicts contains a golden test of which commands the cluster accepts, warns about or refuses.
//
// Each file in testdata describes a cluster, commands and hazards (adverse conditions, such as a lost node).
// The test runs every command under every hazard, over HTTP and through the shell, with and without force. It
// records HTTP statuses and exit codes, never wording, so any difference would be visible to scripts. After
// an intended change, update the changelog and run
//
//	go test ./crm/internal/change/verdicts -rewrite
//
// A file has these sections:
//
//   - "cluster.hcl" is the configuration. A line that begins with "#NAME " is used only when a step applies the variant NAME of this configuration,
//     and a line with the word "#-NAME" is omitted from that variant.
//   - "given" lists the steps that set up a healthy cluster.
//   - "commands" lists the commands to test, one per line. Steps before a ";" prepare the command.
//   - "hazard NAME" lists the steps that cause a hazard. They run after the command's preparation.
//   - "verdicts" is the table of expected results.
//
// A step is either a crm command, which the test runs with force, or one of these:
//
//	attribute NODE NAME [VALUE]  sets or deletes an attribute; the node "-" is the cluster
//	degraded NODE RESOURCE WHY   a monitor has reported the resource as degraded
//	failed NODE RESOURCE         a start has failed
//	verdict SERVER good|bad      n1's health check result for a server of the load balancer lb
//	lost NODE                    the node is lost, and its fencing has failed
//	answers NODE WORD JSON       the node's response to each query that contains WORD
//	fails NODE WORD              on the node, every health check whose text contains WORD fails
//	settle                       the nodes carry out what the cluster has decided
//
// Each cell of the verdicts table is the result of one command under one hazard: an HTTP status with the kind
// of error, or an exit code. "warns" marks an accepted command with a note, "asks" a question that a script
// has to answer with -y, and "*" a command that has written to the log.
package verdicts
