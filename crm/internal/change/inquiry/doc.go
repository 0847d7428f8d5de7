// Package inquiry lets pure code put questions to nodes.
//
// A function asks [Answers] as if the nodes replied at once. A question that has no answer yet is noted as open,
// and counts as unanswered. The caller gets all open questions answered at the same time, and calls the function
// again, until none is left. So the function does no I/O, and a slow node costs its time limit once.
package inquiry
