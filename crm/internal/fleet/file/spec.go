package file

import (
	"fmt"
	"path"
	"strings"
	"unicode"
)

// Limits. The contents are part of the configuration, of which every member keeps twenty versions in memory.
const (
	MaxFiles = 500
	MaxSize  = 1 << 20 // of one file
	MaxTotal = 2 << 20

	MaxEntries = 2000 // files in all directories
)

// Spec is a file block. A change to any field makes a new version of the file, which is delivered and rolled out again.
type Spec struct {
	Path string `json:"path"`

	// Content is the file. With Template it is an expression of HCL that needs only [Facts] and Secrets.
	Content  []byte   `json:"content,omitempty"`
	Template bool     `json:"template,omitempty"`
	Secrets  []string `json:"secrets,omitempty"`

	Directory bool    `json:"directory,omitempty"` // the block has Entries instead of Content
	Entries   []Entry `json:"entries,omitempty"`   // sorted by name
	Purge     bool    `json:"purge,omitempty"`     // also delete the files that the cluster did not install

	On      []string `json:"on,omitempty"`   // only the nodes that may run one of these resources get it
	Mode    uint32   `json:"mode,omitempty"` // 0: as it was
	Owner   string   `json:"owner,omitempty"`
	Check   string   `json:"check,omitempty"` // a line for the shell, which has the staged file in $path
	Then    string   `json:"then,omitempty"`
	Reload  []string `json:"reload,omitempty"`  // resources to reload after a change; they are also in On
	Restart []string `json:"restart,omitempty"` // resources to restart after a change; they are also in On
	Repair  bool     `json:"repair,omitempty"`  // manual changes to the file are reverted
}

// Node is what a template knows of a node.
type Node struct {
	Name      string            `json:"name"`
	Addresses []string          `json:"addresses,omitempty"` // without ports, one for each network
	Attr      map[string]string `json:"attr,omitempty"`
}

// Facts are what a template is filled with.
type Facts struct {
	Node  Node   `json:"node"`
	Nodes []Node `json:"nodes"` // by name
}

// CheckPath says why no block may have a path.
func CheckPath(p string) error {
	if !path.IsAbs(p) || p != path.Clean(p) || p == "/" || strings.ContainsFunc(p, unicode.IsControl) {
		return fmt.Errorf("%.80q is not a plain file path such as \"/etc/motd\"", p)
	}
	for _, folder := range []string{"/proc", "/sys", "/dev", "/var/lib/holdfast", "/run/holdfast"} {
		if Within(p, folder) {
			return fmt.Errorf("%s cannot contain managed files", folder)
		}
	}
	return nil
}

// Within reports whether a path is a folder, or lies below it.
func Within(p, folder string) bool { return strings.HasPrefix(p+"/", folder+"/") }
