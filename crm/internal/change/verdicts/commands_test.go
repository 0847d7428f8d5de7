package verdicts

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/cli"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// serve has a new server answer for the cluster, so that nothing is remembered from another cell.
func (f *fixture) serve(t *testing.T, c *cluster) (socket string, end func()) {
	socket = filepath.Join(f.dir, fmt.Sprint(f.sockets.Add(1)))
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	s, ended := api.NewServer(c, hclog.NewNullLogger()), make(chan error)
	go func() { ended <- s.Serve(l) }()
	return socket, func() {
		now, cancel := context.WithCancel(t.Context())
		cancel()
		_ = s.Shutdown(now) // it cuts off the connections that a client has kept
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

// request is what a program posts for a command of the shell. The path is "" if there is no such request.
func (f *fixture) request(c *cluster, words []string, force bool) (path string, body map[string]any) {
	arg := func(i int) string { return append(slices.Clone(words), "", "", "")[i] }
	body = map[string]any{}
	switch words[0] {
	case "apply", "rollback":
		body["base"], body["documents"] = c.State().Config.Version, []state.Document{{Name: "cluster.hcl", Text: f.variant(arg(1))}}
		if force {
			return "config?force=yes", body
		}
		return "config", body
	case "cluster":
		if arg(1) == "remove" {
			body["node"] = arg(2)
		} else if force {
			return "cluster/leave?force=yes", body
		}
		return "cluster/" + arg(1), body
	case "maintenance":
		return "cluster/maintenance", map[string]any{"off": arg(1) == "off"}
	case "node":
		path = "nodes/" + arg(2) + "/" + arg(1)
	case "ticket":
		path = "tickets/" + arg(2) + "/" + arg(1)
	case "lb":
		path = "virtual-servers/" + arg(2) + "/" + arg(3) + "/" + arg(1)
		if arg(1) == "weight" {
			body["weight"] = json.Number(arg(4))
		}
	case "resource":
		path = "resources/" + arg(2) + "/" + arg(1)
		switch {
		case arg(4) == "PT10M":
			path, body = "resources/"+arg(2)+"/prefer", map[string]any{"node": arg(3), "score": "INFINITY", "for": 600}
		case arg(1) == "maintenance":
			body["off"] = arg(3) == "off"
		case arg(3) != "":
			body["node"] = arg(3)
		}
	}
	body["force"] = force && !slices.Contains([]string{"start", "promote", "demote", "manage", "unmanage", "maintenance"}, arg(1)) && !(words[0] == "node" && arg(1) == "ready")
	return path, body
}

func (f *fixture) post(t *testing.T, c *cluster, words []string, force bool) (status int, answer []byte) {
	path, body := f.request(c, words, force)
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	socket, end := f.serve(t, c)
	defer end()
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }
	client := http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
	resp, err := client.Post("http://n1/v1/"+path, "application/json", bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if answer, err = io.ReadAll(resp.Body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, answer
}

// overHTTP is the cell of a request.
func (f *fixture) overHTTP(t *testing.T, w world, words []string, force bool) string {
	c := newCluster(w)
	if path, _ := f.request(c, words, force); path == "" {
		return "-"
	}
	status, text := f.post(t, c, words, force)
	var said struct {
		Kind                string
		Notes, Resets, Held []string
	}
	if err := json.Unmarshal(text, &said); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s, force %t: %d %s", words, force, status, text)
	if len(said.Notes)+len(said.Resets)+len(said.Held) > 0 {
		said.Kind = "warns"
	}
	return cell(status, said.Kind, c.wroteSince(w))
}

// asks is the cell of a command that wants a yes.
const asks = "64 asks"

// inShell is the cell of a command line, as a script runs it.
func (f *fixture) inShell(t *testing.T, w world, words []string, flags ...string) string {
	c := newCluster(w)
	socket, end := f.serve(t, c)
	defer end()
	args := slices.Concat([]string{"crm", "--socket", socket}, flags, words)
	switch last := &args[len(args)-1]; words[0] {
	case "rollback":
		*last = fmt.Sprint(w.versions[*last])
	case "apply":
		*last = filepath.Join(socket+".d", "cluster.hcl")
		if err := os.Mkdir(socket+".d", 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(*last, []byte(f.variant(words[1])), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var out, errs strings.Builder
	code, word := cli.Main(args, strings.NewReader(""), &out, &errs), ""
	t.Logf("%s %s: %d\n%s%s", flags, words, code, &out, &errs)
	if code == int(cli.ExitUsage) && len(flags) == 0 {
		word = "asks" // the next cell shows that it is no mistake in the command
	} else if code == 0 && errs.Len() > 0 {
		word = "warns"
	}
	return cell(code, word, c.wroteSince(w))
}

func cell(number int, word string, wrote bool) string {
	text := strings.TrimSpace(fmt.Sprint(number, " ", word))
	if wrote {
		text += " *"
	}
	return text
}
