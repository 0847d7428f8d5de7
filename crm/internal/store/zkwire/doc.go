// Package zkwire encodes and decodes the messages of ZooKeeper 3.9's client protocol, as zookeeper.jute
// defines them.
//
// Each message is sent as a frame that begins with its length. A message type has one method that passes its
// fields, in order, to a [Coder], which either reads or writes them. Encoding and decoding therefore cannot
// disagree.
//
//	frame := zkwire.AppendFrame(nil, &zkwire.Request{Xid: 1, Type: zkwire.GetData, Path: "/a"})
//	err := zkwire.Decode(frame[4:], &request)
package zkwire
