// Package verdicts records which commands the cluster accepts, warns of and refuses. It has only a test.
//
// Each file in testdata is one cluster. The test crosses its commands with its hazards, and sends each pair
// over HTTP and through the shell, with and without force. It goes by statuses and exit codes, never by wording,
// so a difference in the table is one that a script would notice. Name it in the changelog, and run
//
//	go test ./crm/internal/change/verdicts -rewrite
//
// A file has these sections:
//
//	cluster.hcl  the configuration; the variant NAME has the lines that begin with "#NAME ", and
//	             lacks those that have the word "#-NAME"
//	given        steps that lead to the healthy cluster
//	commands     one a line; steps before a ";" prepare it
//	hazard NAME  steps that follow the preparation
//	verdicts     the table
//
// A step is a command, which is forced and carried out, or one of these:
//
//	attribute NODE NAME [VALUE]  sets or deletes an attribute; the node "-" is the cluster
//	degraded NODE RESOURCE WHY   a monitor has said that
//	failed NODE RESOURCE         a start has failed
//	verdict SERVER good|bad      what the director n1 has found of a server of lb
//	lost NODE                    the node is lost, and its fencing has failed
//	answers NODE WORD JSON       its answer to each question that has the word in it
//	fails NODE WORD              the checks fail there that have the word in them
//	settle                       the nodes carry out what the cluster has decided
//
// A cell is an HTTP status with the kind of error, or an exit code. "warns" marks an accepted command with a note,
// "asks" a question that a script has to answer with -y, and "*" a command that has written to the log.
package verdicts
