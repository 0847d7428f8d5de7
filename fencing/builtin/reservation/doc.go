// Package reservation fences a node by revoking its access to shared disks with persistent reservations: each
// node registers a key with the disks, only registered nodes may write, and the key of a lost node is
// removed. The node stays powered on; this is known as fabric fencing.
//
// The action "on" runs on the target node: it registers the node's key with every disk and reserves the
// disks. "off" runs on another node: it removes the target's key and aborts its pending I/O, and then
// verifies that the key is gone and that each disk is still reserved. "status" reports whether the target has
// a registered key.
//
// A [Key] identifies a node and one boot of it. A delayed "off" therefore never affects a later boot, and
// each registration can be traced to its owner.
//
// The device never reports "off" while an unrecognised key is registered, because another program on the
// target may own that key. A delayed "on" could restore the access of a fenced node; the Unfence command of
// package crm/state protects against that.
package reservation
