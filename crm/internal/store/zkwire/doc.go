// Package zkwire encodes and decodes the messages of ZooKeeper 3.9's client protocol, as zookeeper.jute
// defines them.
//
// A frame is a length and a message. Each message has one method that names its fields in their
// order, and a [Coder] either reads or writes them. So both directions agree by construction.
//
//	frame := zkwire.AppendFrame(nil, &zkwire.Request{Xid: 1, Type: zkwire.GetData, Path: "/a"})
//	err := zkwire.Decode(frame[4:], &request)
package zkwire
