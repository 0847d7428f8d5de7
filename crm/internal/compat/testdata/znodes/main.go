// Command znodes creates a small tree at the given path for record.sh, because crm has no command that writes znodes.
package main

import (
	"log"
	"os"
	"time"

	"github.com/go-zookeeper/zk"
)

func main() {
	conn, _, err := zk.Connect([]string{"127.0.0.1:2181"}, 30*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	top, open := os.Args[1], zk.WorldACL(zk.PermAll)
	if _, err := conn.Multi(
		&zk.CreateRequest{Path: top, Data: []byte("first"), Acl: open},
		&zk.SetDataRequest{Path: top, Data: []byte("second")},
		&zk.CreateRequest{Path: top + "/item-", Acl: open, Flags: zk.FlagSequence},
		&zk.CreateRequest{Path: top + "/ephemeral", Acl: open, Flags: zk.FlagEphemeral},
		&zk.CreateRequest{Path: top + "/private", Data: []byte{0, 255}, Acl: zk.DigestACL(zk.PermAll, "alice", "example")},
	); err != nil {
		log.Fatal(err)
	}
}
