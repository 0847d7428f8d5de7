package filesystem

import (
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
)

// The depths at which a monitor must be able to read, and to write too.
const (
	depthRead  = 10
	depthWrite = 20
)

// metadata describes the agent.
func metadata() *agents.Metadata {
	return &agents.Metadata{
		Name:  "filesystem",
		Short: "A mounted file system",
		Long: "Mounts a block device, a directory (bind), a tmpfs or a network file system. " +
			"Network file systems need their mount helper (mount.nfs and the like) on the node.",
		Parameters: []agents.Parameter{
			{
				Name: "device", Type: "string", Required: true, Short: "the device or other source to mount",
				Long: "A block device (/dev/…, UUID=…, LABEL=…), a directory to bind, server:/path of a network file system, or any name for a tmpfs.",
			},
			{
				Name: "directory", Type: "string", Required: true, Unique: true, Short: "the mount point",
				Long: "An absolute path. It must exist, unless create-directory is true.",
			},
			{
				Name: "fstype", Type: "string", Short: "type of the file system",
				Long: "The file system type, such as ext4, xfs, nfs, tmpfs or bind. By default it is detected from the device (ext2-4, xfs, btrfs).",
			},
			{Name: "options", Type: "string", Short: "mount options", Long: "Mount options, separated by commas as in fstab."},
			{
				Name: "kill", Type: "select", Default: "holders", Options: []string{"holders", "none"},
				Short: "what to do with processes that keep the file system busy",
				Long:  "During a stop, 'holders' kills the processes that use this mount, first with SIGTERM, then with SIGKILL; 'none' fails the stop and lists them.",
			},
			{
				Name: "create-directory", Type: "boolean", Default: "false", Short: "create the directory at start",
				Long: "Creates the directory and its parents if they are missing.",
			},
		},
		Actions: []agents.ActionDef{
			{Name: string(agents.Start), Timeout: time.Minute},
			{Name: string(agents.Stop), Timeout: time.Minute},
			{Name: string(agents.Monitor), Timeout: 40 * time.Second, Interval: 20 * time.Second, Depth: "0"},
			{Name: string(agents.Monitor), Timeout: 40 * time.Second, Interval: 2 * time.Minute, Depth: strconv.Itoa(depthRead)},
			{Name: string(agents.Monitor), Timeout: 40 * time.Second, Interval: 2 * time.Minute, Depth: strconv.Itoa(depthWrite)},
			{Name: string(agents.ValidateAll), Timeout: 20 * time.Second},
			{Name: string(agents.MetaData), Timeout: 5 * time.Second},
		},
	}
}
