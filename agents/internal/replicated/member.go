package replicated

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// A data folder that was never the cluster's primary or a replica of it may hold the only copy of its data. A file with
// the database's identifier marks the folders that were.
//
// Invariant: a database is rewound or replaced by a copy only if its folder has that file.

// MemberFile is the name of that file.
const MemberFile = "holdfast.replicated"

// MemberOf returns the identifier of the database that a folder was replicated with, or "".
func MemberOf(data string) string {
	text, _ := os.ReadFile(filepath.Join(data, MemberFile)) // without the file the data is kept
	return strings.TrimSpace(string(text))
}

// MarkMember notes that a folder holds a database's primary or one of its replicas. The note survives a power loss.
func MarkMember(data, system, user string) error {
	if MemberOf(data) == system {
		return nil
	}
	return WriteNote(filepath.Join(data, MemberFile), system+"\n", user)
}

// WriteNote replaces a small file in a user's data folder, and returns when it is on the disk.
func WriteNote(path, text, user string) error {
	o, err := OwnerOf(user)
	if err != nil {
		return err
	}
	if err := RemoveIfThere(path); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // follows no link that the folder's owner has put there
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if os.Getuid() == 0 {
		err = errors.Join(err, f.Chown(int(o.UID), int(o.GID)))
	}
	return errors.Join(err, f.Sync(), f.Close())
}
