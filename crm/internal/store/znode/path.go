package znode

import (
	"cmp"
	"strings"
)

// Root is the path of the znode without a parent.
const Root = "/"

// Reserved is the top of ZooKeeper's own znodes. Clients can only read them.
const Reserved = "/zookeeper"

// BuiltIn is the number of znodes that every tree has.
const BuiltIn = len(builtIn)

var builtIn = [...]string{Root, Reserved, Reserved + "/config", Reserved + "/quota"}

// IsReserved says whether a path is [Reserved], or below it.
func IsReserved(path string) bool { return path == Reserved || strings.HasPrefix(path, Reserved+"/") }

// Parent is the path above another one. That of the root is the root.
func Parent(path string) string { return cmp.Or(path[:max(0, strings.LastIndexByte(path, '/'))], Root) }

// Child is the path of a name below another path.
func Child(path, name string) string { return strings.TrimSuffix(path, "/") + "/" + name }

// ValidPath says whether a znode can have a path.
func ValidPath(path string) bool {
	names, absolute := strings.CutPrefix(path, Root)
	if !absolute || names == "" {
		return absolute
	}
	for name := range strings.SplitSeq(names, "/") {
		if name == "" || name == "." || name == ".." || strings.ContainsFunc(name, forbidden) {
			return false
		}
	}
	return true
}

// forbidden are the characters for control and private use, and those beyond 16 bits.
func forbidden(r rune) bool {
	return r < 0x20 || r >= 0x7f && r <= 0x9f || r >= 0xd800 && r <= 0xf8ff || r >= 0xfff0
}
