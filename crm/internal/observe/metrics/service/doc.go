// Package service measures its node every ten seconds, keeps the figures, and answers for all members.
//
//	meter ─▶ frame ─┬─▶ this node's rings
//	                └─▶ the next two members, which keep a copy of the last hour
//
// Measuring, writing and sending have a goroutine each and never wait for each other. So a node whose disk hangs is
// still measured, and the others know how it fared. Nothing else in the daemon waits for any of them.
//
// A question goes to the members that it concerns. For one that does not answer, those that may have its copy are
// asked. A node that returns takes from the copies what its crash has lost.
package service
