// Package nameserver notices that this node's name servers do not answer.
//
// Much that is started resolves names: a program that connects to its database, a
// mount from a server. It fails while no name server answers, and nobody can tell that
// from its exit code. So the servers are asked themselves, but only while something
// starts that takes long, after a start that has failed, and until they answer again.
//
//	span := watch.Begin()     a start begins
//	span.Missed(ctx)          it has failed: did no server answer meanwhile?
//	watch.Await(ctx)          until one answers again
//
// It asks no name that anybody chose: the question is which servers the root zone has.
package nameserver
