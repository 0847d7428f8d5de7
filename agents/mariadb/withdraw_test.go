package mariadb

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// smallDisk mounts a file system of 200 MB at a new folder. fill takes all its room with one file.
func smallDisk(t *testing.T, path string) (fill func() (file string)) {
	t.Helper()
	if err := os.Mkdir(path, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mount("tmpfs", path, "tmpfs", 0, "size=200m"); err != nil {
		testenv.Missing(t, "needs to mount a tmpfs: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(path, syscall.MNT_DETACH) })
	s, _ := read(nil)
	if o, err := replicated.OwnerOf(s.user); err != nil || o.Own(path) != nil {
		t.Fatalf("%s is not given to %s", path, s.user)
	}
	return func() string {
		file := filepath.Join(path, ".fill")
		if err := os.WriteFile(file, make([]byte, 200<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("the disk is not full: %v", err)
		}
		return file
	}
}

// moveToSmallDisk is smallDisk for a folder with data.
func moveToSmallDisk(t *testing.T, path string) (fill func() (file string)) {
	t.Helper()
	if err := os.Rename(path, path+".before"); err != nil {
		t.Fatal(err)
	}
	fill = smallDisk(t, path)
	if out, err := exec.Command("cp", "-a", path+".before/.", path).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return fill
}

// replicate makes the first server a primary with the table app.t, and waits until the others may take over.
func replicate(t *testing.T, servers []*instance, all *members) {
	t.Helper()
	primary := servers[0]
	for _, in := range servers {
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	primary.logIn(t, "")
	primary.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'", "CREATE DATABASE app", "CREATE TABLE app.t (text TEXT)")
	primary.does(t, primary.req, agents.Promote, agents.OK, "")
	for _, in := range servers {
		in.watch()
	}
	for _, in := range servers[1:] {
		in.comesTo(t, in.req, agents.OK, "")
		in.logIn(t, "")
		testenv.Await(t, in.req.Node+" follows", func() bool {
			status, err := in.admin.row(t.Context(), "SHOW SLAVE STATUS")
			return err == nil && status["Slave_IO_Running"] == "Yes" && all.Attribute(in.req.Node, "master-"+in.req.Resource) == "800"
		})
	}
}

// A replica's disk fills up, and the primary crashes. The other replica takes over with every commit.
func TestAFullReplicaIsPassedOver(t *testing.T) {
	servers, all := newServers(t, 3)
	primary, full, sound := servers[0], servers[1], servers[2]
	fill := smallDisk(t, full.req.Params["data"])
	score := func(in *instance) string { return all.Attribute(in.req.Node, "master-"+in.req.Resource) }
	replicate(t, servers, all)

	checkOwnFiles(t, sound.req.Params["data"])

	// The watch rests, so that the server runs into the full disk and waits there.
	full.unwatch()
	file := fill()
	defer os.Remove(file) // a server on a full disk does not shut down
	for range 40 {        // more than the last page of the relay log holds
		primary.sql(t, "INSERT INTO app.t VALUES ('"+strings.Repeat("x", 200)+"')")
	}
	full.watch()
	testenv.Await(t, "the record names the sound replica only", func() bool {
		record := all.Attribute("", "mariadb-"+primary.req.Resource)
		return !strings.Contains(record, "n2/") && strings.Contains(record, `"whole":true`)
	})
	s, _ := read(primary.req.Params)
	s.name = primary.req.Resource
	pid, err := primary.look(s)
	if err != nil || pid == 0 {
		t.Fatalf("no server: %v", err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	primary.unwatch()
	primary.does(t, primary.req, agents.Stop, agents.OK, "")
	testenv.Await(t, "only the sound replica has a score", func() bool { return score(full) == "" && score(sound) == "800" })
	sound.does(t, sound.req, agents.Promote, agents.OK, "")
	if rows := sound.answers(t, "SELECT count(*) FROM app.t"); rows != "40" {
		t.Errorf("the next primary has %s of 40 rows", rows)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	testenv.Await(t, "with room the replica catches up", func() bool { return score(full) == "800" && full.answers(t, "SELECT count(*) FROM app.t") == "40" })
}

// checkOwnFiles: nothing that a replica has written is taken for somebody's file, and the other way round.
func checkOwnFiles(t *testing.T, data string) {
	t.Helper()
	entries, err := os.ReadDir(data)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !ownFile(filepath.Join(data, e.Name())) {
			t.Errorf("%s is taken for somebody's file", e.Name())
		}
	}
	for _, name := range []string{".fill", "dump.sql", "ibiza.jpg", "undo.sh"} {
		if ownFile(filepath.Join(data, name)) {
			t.Errorf("%s is taken for the database's", name)
		}
	}
}
