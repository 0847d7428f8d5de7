package process_test

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// byHand starts a command as a shell's child, and waits for its first line. Its output ends when
// it and all its children have.
func byHand(t *testing.T, dir string, env []string, argv ...string) (pid int, output io.Reader) {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	_, err := cmd.StdinPipe() // Wait closes it, which ends the script
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	lines := bufio.NewReader(out)
	if _, err := lines.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	return cmd.Process.Pid, lines
}

// script makes a service that has a child, and lives as long as its input.
func script(t *testing.T, first string) (dir, path string) {
	dir = t.TempDir()
	path = filepath.Join(dir, "app")
	if err := os.WriteFile(path, []byte(first+"\nexec 3<&0\ncat <&3 &\necho up\nwait\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return dir, path
}

func TestACopyStartedByHandIsTheResource(t *testing.T) {
	for _, c := range []struct {
		what, first, typed, command string
		action                      agents.Action
	}{
		{"a script", "#!/bin/sh", "APP -p 80", "APP -p 80", agents.Monitor},
		{"found by a start", "#!/bin/sh", "APP", "APP", agents.Start},
		{"by a relative name", "#!/bin/sh -e", "./app -p 80", "APP -p 80", agents.Monitor},
		{"through env", "#!/usr/bin/env sh", "APP", "APP", agents.Monitor},
		{"a program from PATH", "", "sh APP", "/bin/sh APP", agents.Monitor},
	} {
		t.Run(c.what, func(t *testing.T) {
			r := newRunner(t)
			dir, path := script(t, c.first)
			pid, output := byHand(t, dir, nil, strings.Fields(strings.ReplaceAll(c.typed, "APP", path))...)
			req := request("app", "", strings.ReplaceAll(c.command, "APP", path))
			r.do(req, c.action, "ok")
			if got := r.pid("app"); got != pid {
				t.Errorf("the resource is process %d, not %d", got, pid)
			}
			r.do(request("twin", "", req.Params["command"]), agents.Monitor, "not running")
			r.do(req, agents.Stop, "ok")
			if _, err := io.ReadAll(output); err != nil {
				t.Error(err)
			}
			r.do(req, agents.Monitor, "not running")
		})
	}
}

func TestASimilarProcessIsSomebodyElses(t *testing.T) {
	r := newRunner(t)
	dir, path := script(t, "#!/bin/sh")
	byHand(t, dir, []string{"PORT=1"}, path, "-p", "80")
	byHand(t, dir, nil, "tail", "-f", path)
	for _, params := range []map[string]string{
		{"command": path},
		{"command": path + " -p 81"},
		{"command": path + " 80"},
		{"command": path + " -p 80", "environment": "PORT=2"},
		{"command": path + " -p 80", "directory": t.TempDir()},
	} {
		req := request("app", "", "")
		req.Params = params
		r.do(req, agents.Monitor, "not running")
	}
	req := request("app", "", path+" -p 80")
	req.Params["environment"], req.Params["directory"] = "PORT=1", dir
	r.do(req, agents.Monitor, "ok")
	r.do(req, agents.Stop, "ok")
}
