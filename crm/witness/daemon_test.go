package witness

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
	"github.com/holdfast-ha/holdfast/membership/identity"
)

// freeAddress is a loopback address that nobody uses.
func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := hosts.LoopbackAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// run runs something until the returned function is called or the test ends.
func run(t *testing.T, what func(ctx context.Context, ready func()) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ready, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- what(ctx, func() { close(ready) }) }()
	select {
	case <-ready:
	case err := <-ended:
		t.Fatal(err)
	}
	over := false
	stop = func() {
		if cancel(); !over {
			over = true
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	}
	t.Cleanup(stop)
	return stop
}

// noMachine is what a test must not end.
type noMachine struct{ watcher.Machine }

// cluster starts a cluster of one node.
func cluster(t *testing.T, name string) (node *api.Client, stop func()) {
	t.Helper()
	dir, err := os.MkdirTemp("", "hf") // short: a socket's path has a limit
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	cfg := daemon.DefaultConfig()
	cfg.StateDir, cfg.RunDir, cfg.Machine, cfg.DrainLimit = filepath.Join(dir, "s"), filepath.Join(dir, "r"), noMachine{}, time.Second
	place := daemon.Place{StateDir: cfg.StateDir, Node: "n1", Addresses: []string{freeAddress(t)}, Version: "test"}
	if err := daemon.InitCluster(place, name, time.Now()); err != nil {
		t.Fatal(err)
	}
	stop = run(t, func(ctx context.Context, ready func()) error { return daemon.Run(ctx, cfg, ready) })
	node = api.NewClient(cfg.SocketPath())
	t.Cleanup(node.Close)
	return node, stop
}

func token(t *testing.T, node *api.Client) string {
	t.Helper()
	made, err := node.Token(t.Context(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return made.Token
}

func witness(t *testing.T) (Config, *api.Client, func()) {
	t.Helper()
	dir, err := os.MkdirTemp("", "hf")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	cfg := DefaultConfig()
	cfg.StateDir, cfg.RunDir = filepath.Join(dir, "s"), filepath.Join(dir, "r")
	client := api.NewWitnessClient(cfg.SocketPath())
	t.Cleanup(client.Close)
	return cfg, client, run(t, func(ctx context.Context, ready func()) error { return Run(ctx, cfg, ready) })
}

func ask(t *testing.T, node *api.Client) api.WitnessJoin {
	t.Helper()
	return api.WitnessJoin{Token: token(t, node), Name: "w1", Addresses: []string{freeAddress(t)}}
}

func votes(t *testing.T, client *api.Client) []api.Vote {
	t.Helper()
	list, err := client.Votes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func kind(err error) api.Kind {
	if e, ok := errors.AsType[*api.Error](err); ok {
		return e.Kind
	}
	return ""
}

func TestAClusterWithBrokenFilesDoesNotSilenceTheOthers(t *testing.T) {
	node, _ := cluster(t, "good")
	cfg, client, stop := witness(t)
	if _, err := client.JoinAsWitness(t.Context(), ask(t, node)); err != nil {
		t.Fatal(err)
	}
	stop()
	broken := filepath.Join(cfg.StateDir, "broken", "identity")
	if err := os.MkdirAll(broken, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(broken, "cluster.json"), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, func(ctx context.Context, ready func()) error { return Run(ctx, cfg, ready) })
	if list := votes(t, client); len(list) != 1 || list[0].Cluster != "good" {
		t.Errorf("the witness serves %+v", list)
	}
}

func TestAClusterThatIsGoneIsGivenUpByForce(t *testing.T) {
	node, end := cluster(t, "gone")
	cfg, client, _ := witness(t)
	v, err := client.JoinAsWitness(t.Context(), ask(t, node))
	if err != nil {
		t.Fatal(err)
	}
	end()
	for votes(t, client)[0].Quorum {
		runtime.Gosched()
	}
	if _, err := client.EndWitness(t.Context(), "gone", false); kind(err) != api.Unsafe {
		t.Fatalf("it left a cluster that did not agree: %v", err)
	}
	if _, err := client.EndWitness(t.Context(), v.ID[:6], true); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(cfg.StateDir); len(left) != 0 || len(votes(t, client)) != 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAJoinThatWasCutOffAfterTheAnswerIsFinished(t *testing.T) {
	node, _ := cluster(t, "slow")
	cfg, client, _ := witness(t)
	req := ask(t, node)
	parsed, err := identity.ParseToken(req.Token)
	if err != nil {
		t.Fatal(err)
	}
	place := daemon.Place{StateDir: filepath.Join(cfg.StateDir, joining+parsed.ID), Node: req.Name, Addresses: req.Addresses, Witness: true}
	if _, err := daemon.JoinCluster(t.Context(), place, parsed); err != nil {
		t.Fatal(err)
	}
	if _, err := client.JoinAsWitness(t.Context(), req); err != nil {
		t.Fatal(err)
	}
	if _, err := client.JoinAsWitness(t.Context(), ask(t, node)); kind(err) != api.Exists {
		t.Errorf("a second witness: %v", err)
	}
	if left, _ := filepath.Glob(filepath.Join(cfg.StateDir, joining+"*")); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestTwoDaemonsDoNotShareASocket(t *testing.T) {
	cfg, _, _ := witness(t)
	if err := Run(t.Context(), cfg, func() { t.Error("it runs") }); err == nil || !strings.Contains(err.Error(), "another instance is already running") {
		t.Error(err)
	}
}
