package hosts_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestNFS: a client has a file open and writes all the time. Whatever happens to the server,
// another one takes over, and the client goes on with the same open file.
func TestNFS(t *testing.T) {
	alongside(t)
	files := ganeshaFiles(t)
	onHosts(t, 3, func(t *testing.T, count int) { nfsFails(t, count, files) })
}

var prepareExport = fmt.Sprintf("mount /dev/vg_files/data /srv/files && mkdir -p /srv/files/clients /srv/files/export && chown %d /srv/files/export && umount /srv/files", nfsUser)

// ganeshaFiles returns the files that the template's comment asks for.
func ganeshaFiles(t *testing.T) []hosts.File {
	for file, from := range map[string]string{
		"/usr/bin/ganesha.nfsd": "nfs-ganesha", "/usr/lib/x86_64-linux-gnu/ganesha/libfsalvfs.so": "nfs-ganesha-vfs",
	} {
		if _, err := os.Stat(file); err != nil {
			testenv.Missing(t, "needs %s (package %s)", file, from)
		}
	}
	text, err := os.ReadFile("../../examples/nfs/nfs-ganesha.hcl")
	if err != nil {
		t.Fatal(err)
	}
	_, conf, _ := strings.Cut(string(text), "the same on all of them:\n")
	conf, _, found := strings.Cut(conf, "#   4.")
	if !found {
		t.Fatal("the example does not show ganesha.conf")
	}
	conf = strings.ReplaceAll(conf, "\n#", "\n")[1:]
	return []hosts.File{{Path: "/etc/ganesha/ganesha.conf", Data: []byte(conf)}, {Path: "/srv/files", Mode: os.ModeDir | 0o755}}
}

func nfsFails(t *testing.T, count int, files []hosts.File) {
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true, Files: files})
	if _, err := c.lab.NewDisk("vg_files/data", 16); err != nil {
		t.Fatal(err)
	}
	mustExec(t, c.lab, "n1", "sh", "-c", prepareExport)
	c.configure("")
	c.follow("nfs.md", "nfs-ganesha", "192.0.2.7", "10.77.0.100")
	c.script("n1", "crm -y apply /files.hcl")
	ready := func(s *api.Status) bool { return c.mayFail(s) && holder(s, "files_ip") != "" }
	c.await("the server runs", 60*time.Second, ready)
	file := &nfsFile{address: "10.77.0.100:2049", export: "files", name: "written"}
	c.await("the client has opened its file", 30*time.Second, func(*api.Status) bool {
		conn, err := file.connect(t.Context(), fromClient(c.lab))
		if err == nil {
			conn.close(t.Context())
		}
		return err == nil
	})
	c.primaryFails(&database{resource: "files_ip", process: "ganesha.nfsd", connect: file.connectLosingAnAnswer(), ready: ready, mishaps: []mishap{
		{hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {standby, 3 * time.Second}, {processKilled, 2 * time.Second},
	}})
	if file.reclaims < 3 {
		t.Errorf("the client reclaimed its file %d times", file.reclaims)
	}
}
