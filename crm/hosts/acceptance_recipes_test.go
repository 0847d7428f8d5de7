package hosts_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// storeCluster is two hosts on which etcdctl can be typed.
func storeCluster(t *testing.T, parts []string, files ...hosts.File) *cluster {
	t.Helper()
	if _, err := exec.LookPath("etcdctl"); err != nil {
		testenv.Missing(t, "needs etcdctl (package etcd-client)")
	}
	c := newCluster(t, 2, files...)
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", parts...)
	c.await("both vote", 40*time.Second, c.mayFail)
	return c
}

// TestEtcdctl types each data command of etcdctl.
func TestEtcdctl(t *testing.T) {
	alongside(t)
	c := storeCluster(t, []string{`coordination { listen = ["127.0.0.1:2379"] }`})
	text, err := os.ReadFile("testdata/etcdctl.txt")
	c.must(err)
	c.play(readTranscript(string(text)))
}

// TestEtcdctlOverTheNetwork uses the ports of the etcd block from another host.
func TestEtcdctlOverTheNetwork(t *testing.T) {
	alongside(t)
	c := storeCluster(t, []string{`coordination {
  listen = ["127.0.0.1:2379"]
  space "/app/" { clients = ["app"] }
  etcd {
    port      = 2379
    tls-port  = 2479
    allow     = ["10.77.0.11"]
    addresses = ["0.0.0.0"]
  }
}`})
	text, err := os.ReadFile("testdata/etcdctl-network.txt")
	c.must(err)
	c.play(readTranscript(string(text)))
}

var (
	// typedSections are those of the page that need nothing but two nodes.
	typedSections = regexp.MustCompile(`^(# Coordination|Run a command under a lock|From the shell|Recipes)\n`)
	codeBlock     = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")
	scriptPath    = regexp.MustCompile(`/usr/local/bin/[\w-]+`)
	// varying are the revisions, process ids, sizes and ages in what the page shows.
	varying = regexp.MustCompile(`\b\d+(s|min|B)?\b`)
)

// TestRecipes installs the scripts of the page about coordination, and types its commands.
func TestRecipes(t *testing.T) {
	alongside(t)
	page, err := os.ReadFile("../../docs/coordination.md")
	if err != nil {
		t.Fatal(err)
	}
	program := func(path, text string) hosts.File { return hosts.File{Path: path, Mode: 0o755, Data: []byte(text)} }
	files := []hosts.File{ // the reader's own programs
		program("/usr/local/bin/reindex", "#!/bin/sh\nexec sleep 3600\n"),
		program("/usr/local/bin/scheduler", "#!/bin/sh\nexec sleep 3600\n"),
		{Path: "/etc/systemd/system/shop.service", Data: []byte("[Service]\nExecStart=sleep 3600\n")},
	}
	var transcript []typed
	for section := range strings.SplitSeq(string(page), "\n## ") {
		if !typedSections.MatchString(section) {
			continue
		}
		for _, block := range codeBlock.FindAllStringSubmatch(section, -1) {
			switch text := block[2]; block[1] {
			case "hcl":
				files = append(files, hosts.File{Path: "/coordination.hcl", Data: []byte(text)})
			case "sh":
				files = append(files, program(scriptPath.FindString(text), text))
			case "console":
				transcript = append(transcript, readTranscript(text)...)
			}
		}
	}
	for i, l := range transcript {
		transcript[i].prints = varying.ReplaceAllString(l.prints, "…")
	}
	storeCluster(t, nil, files...).play(transcript)
}

var (
	// fileName is the first line of a block that the reader saves.
	fileName = regexp.MustCompile(`^# ([\w.]+)`)
	// drawn are the tokens, serial numbers and dates in what the page about ZooKeeper shows.
	drawn = regexp.MustCompile(`\b(token \d+|[0-9a-f]{12}|[\d-]{10} [\d:]{5})\b`)
)

// TestZooKeeperRecipes saves the files of the page about ZooKeeper, and types its commands. TestClickHouse imports.
func TestZooKeeperRecipes(t *testing.T) {
	alongside(t)
	needFiles(t, map[string]string{zkCli: "zookeeper", "/usr/lib/python3/dist-packages/kazoo": "python3-kazoo"})
	page, err := os.ReadFile("../../docs/zookeeper.md")
	if err != nil {
		t.Fatal(err)
	}
	var files []hosts.File
	transcript := []typed{{host: "n1", command: fmt.Sprintf("export JAVA_TOOL_OPTIONS=%q", smallJVM)}}
	for _, block := range codeBlock.FindAllStringSubmatch(strings.ReplaceAll(string(page), "10.0.0.", "10.77.0."), -1) {
		switch text := block[2]; {
		case block[1] == "hcl" && len(files) > 0: // the transcript applies only the first configuration
		case block[1] == "hcl":
			files = append(files, hosts.File{Path: "/zookeeper.hcl", Data: []byte(text)})
		case block[1] != "console":
			files = append(files, hosts.File{Path: "/" + fileName.FindStringSubmatch(text)[1], Data: []byte(text)})
		case !strings.Contains(text, "crm zk import"):
			transcript = append(transcript, readTranscript(drawn.ReplaceAllString(text, "…"))...)
		}
	}
	zkCluster(t, 2, nil, files...).play(transcript)
}
