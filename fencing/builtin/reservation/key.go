package reservation

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"
)

// Key is what one boot of a node registers with the disks: the letter H, four bytes
// that stand for the node's name, and three that count its boots.
type Key uint64

const (
	mark     = uint64('H') << 56
	bootBits = 24
	bootMask = 1<<bootBits - 1
)

// KeyOf is the key of a node's boot.
func KeyOf(node string, boot uint64) Key {
	sum := sha256.Sum256([]byte(strings.ToLower(node)))
	return Key(mark | uint64(binary.BigEndian.Uint32(sum[:]))<<bootBits | boot&bootMask)
}

// ours says whether a key was made by this package.
func (k Key) ours() bool { return uint64(k)>>56 == 'H' }

func (k Key) boot() uint64 { return uint64(k) & bootMask }

// of says whether it is a key of a node, whatever its boot.
func (k Key) of(node string) bool { return k&^bootMask == KeyOf(node, 0) }

// preemptedBy says whether fencing a boot of a node takes this key away; boot 0 means
// all of them.
func (k Key) preemptedBy(node string, boot uint64) bool {
	return k.of(node) && (boot == 0 || k.boot() <= boot&bootMask)
}
