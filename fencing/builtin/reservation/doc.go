// Package reservation fences a node by taking its access to shared disks away: each node
// registers a key with the disks, only registered nodes may write, and the key of a lost
// node is removed. The node keeps its power, so it is not dead (class fabric).
//
//	on     the node itself registers its key with every disk, and reserves them
//	off    another node takes the key away from every disk, and aborts what came by it
//	       then it reads back that the key is gone and that the disk is reserved
//	status is a key of the node registered?
//
// A [Key] names the node and its boot. So an "off" that comes late never cuts off a
// later boot of its target, and whatever is registered with a disk can be told.
//
// It never says "off" while an unrecognised key is registered: that may be the target, by
// another program's key. What keeps a late "on" from doing harm is not here: see Unfence in
// crm/state.
package reservation
