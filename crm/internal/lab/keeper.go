package lab

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testcluster"
)

// What the keeper inherits from 'crm lab up', beside the usual three.
const (
	eventsFile = 3 // a pipe for events
	lockFile   = 4 // the lab's lock
)

// event is what the keeper tells while it makes the lab.
type event struct {
	Text  string     `json:"text,omitempty"`
	Ready bool       `json:"ready,omitempty"`
	Error *api.Error `json:"error,omitempty"`
}

// keeper is a lab in the process that keeps it.
type keeper struct {
	options Options
	place   place
	log     hclog.Logger
	events  *json.Encoder
	began   time.Time
	leave   context.CancelFunc // ends the process in good order

	back     func() error // returns the process to the cgroups at the top
	lab      *hosts.Lab
	vms      *vm.Group         // nil if the hosts are containers
	machines machines          // lab or vms
	fence    *hostagent.Faulty // the power switch
	observer records.Observer

	serving     context.Context // of the servers that the hosts use
	stopServing context.CancelFunc
	servers     sync.WaitGroup

	changing sync.Mutex // one change at a time
	wires    wires
	faults   map[string]deviceFault // hosts towards which the power switch misbehaves

	closing sync.Mutex
	closed  *Removed // by the first request
	err     error
}

// Keep is the process in the background. It reads its options from a pipe, makes the
// lab, and keeps it until somebody says down, or a signal ends it.
func Keep(ctx context.Context, in io.Reader, errs io.Writer) error {
	unix.CloseOnExec(eventsFile)
	unix.CloseOnExec(lockFile)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP) // a terminal that is closed is no reason to end
	events := os.NewFile(eventsFile, "events")
	defer events.Close()
	ctx, leave := context.WithCancel(ctx)
	defer leave()
	k := &keeper{
		log:    hclog.New(&hclog.LoggerOptions{Name: "lab", Level: hclog.Info, Output: errs}),
		events: json.NewEncoder(events), began: time.Now(), leave: leave, faults: map[string]deviceFault{},
	}
	k.serving, k.stopServing = context.WithCancel(ctx)
	if err := k.start(ctx, in); err != nil {
		if ctx.Err() != nil {
			err = interrupted(k.options.Name)
		}
		_, cerr := k.close()
		err = errors.Join(err, cerr)
		_ = k.events.Encode(event{Error: asError(err)}) // the caller may be gone
		return err
	}
	_ = events.Close() // the caller goes on without us
	<-ctx.Done()
	_, err := k.close()
	return err
}

// start makes the lab and says so. If the pipe closes before, nobody wants it any more.
func (k *keeper) start(ctx context.Context, in io.Reader) (err error) {
	read := json.NewDecoder(in)
	if err := read.Decode(&k.options); err != nil {
		return fail(api.BadRequest, "this command is internal to 'crm lab up': %v", err)
	}
	if k.place, err = placeOf(k.options.Name); err != nil {
		return err
	}
	ctx, abandon := context.WithCancel(ctx)
	defer abandon()
	go func() {
		_, _ = io.Copy(io.Discard, io.MultiReader(read.Buffered(), in))
		abandon()
	}()
	if err := k.open(ctx); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return k.events.Encode(event{Ready: true})
}

func (k *keeper) tell(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	k.log.Info(text)
	_ = k.events.Encode(event{Text: text}) // if nobody reads, the other pipe is closed, too
}

// open makes the lab.
func (k *keeper) open(ctx context.Context) error {
	if err := os.WriteFile(k.place.keeper(), fmt.Appendln(nil, os.Getpid()), 0o644); err != nil {
		return err
	}
	var err error
	if k.back, err = hosts.LeaveSession(); err != nil {
		return fmt.Errorf("cannot detach from the terminal session: %w", err)
	}
	if err := k.startMachines(ctx); err != nil {
		return err
	}
	if err := os.WriteFile(k.place.words(), []byte(strings.Join(append(k.lab.Hosts(), k.options.sites()...), "\n")+"\n"), 0o644); err != nil {
		return err
	}
	k.tell("%s up", are(k.lab.Hosts()))
	if k.options.Cluster != "" {
		for _, site := range k.options.sites() {
			if err := k.form(ctx, k.hostsAt(site)); err != nil {
				return err
			}
		}
	}
	return k.serve()
}

// unitDir holds the units that the lab installs.
const unitDir = "/usr/local/lib/systemd/system/"

// writerUnit runs 'crm lab writer' as a service that a cluster can manage.
const writerUnit = `[Unit]
Description=Holdfast lab writer for /srv/%i

[Service]
ExecStart=/usr/local/bin/crm lab writer /srv/%i/records
`

// files are those that every host has beside this machine's.
func (o *Options) files() []hosts.File {
	files := []hosts.File{
		{Path: "/usr/local/bin/crm", Mode: 0o755, From: "/proc/self/exe"},
		{Path: "/usr/lib/holdfast/fence/fence_hosts", Link: "/usr/local/bin/crm"},
		{Path: unitDir + "lab-writer@.service", Data: []byte(writerUnit)},
		{Path: "/var/log/journal/README", Data: []byte("This directory makes journald keep the logs of earlier boots.\n")},
		{Path: "/etc/systemd/journald.conf.d/lab.conf", Data: []byte("[Journal]\nSystemMaxUse=64M\nSystemMaxFileSize=8M\n")},
	}
	for _, dir := range o.Folders {
		files = append(files, hosts.File{Path: dir, Mode: os.ModeDir | 0o755})
	}
	return files
}

// Removed says what 'crm lab down' took away.
type Removed struct {
	Name string   `json:"name"`
	What []string `json:"removed"`
}

// close ends the hosts and removes all that the lab has, once.
func (k *keeper) close() (*Removed, error) {
	k.closing.Lock()
	defer k.closing.Unlock()
	if k.closed != nil {
		return k.closed, k.err
	}
	k.closed = &Removed{Name: k.options.Name}
	k.stopServing()
	k.servers.Wait()
	if k.vms != nil {
		k.err = k.vms.Close()
	}
	if k.lab != nil {
		k.closed.What = append(k.closed.What, k.lab.Hosts()...)
		k.closed.What = append(k.closed.What, k.options.diskPaths()...)
		k.err = errors.Join(k.err, k.lab.Close())
	}
	if k.back != nil {
		k.err = errors.Join(k.err, k.back())
	}
	if k.place != "" {
		k.err = errors.Join(k.err, os.RemoveAll(string(k.place)))
	}
	if k.err != nil {
		k.log.Error("could not shut down the lab", "error", k.err)
	}
	return k.closed, k.err
}

// formLimit bounds how long the hosts need to become a cluster.
func (o *Options) formLimit() time.Duration {
	if o.VM != nil {
		return 10 * time.Minute
	}
	return 2 * time.Minute
}

// powerFile is the configuration of the lab's own fence device. It is a document of
// its own, so that a user's documents come beside it.
const powerFile = "/root/lab-power.hcl"

func powerDocument(nodes []string) string {
	return fmt.Sprintf(`# The lab's power switch: it kills a host and boots it again.
fence "fence_hosts" "lab-power" {
  targets = [%s]
  socket  = %q
  op "monitor" { interval = "60s" }
}
`, strings.Join(nodes, ", "), hosts.FenceSocket)
}

// form makes the hosts a cluster, with the commands that an administrator uses.
func (k *keeper) form(ctx context.Context, members []string) error {
	limit := k.options.formLimit()
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("the hosts have not formed a cluster after %v", limit))
	defer cancel()
	nodes := lists.Filter(members, func(name string) bool { return name != Witness })
	first := nodes[0]
	if err := k.joinAll(ctx, members); err != nil {
		return err
	}
	if !k.options.OwnFencing {
		if err := k.apply(ctx, first, powerFile, powerDocument(nodes)); err != nil {
			return err
		}
	}
	if err := k.awaitMembers(ctx, nodes); err != nil {
		return err
	}
	k.tell("%s cluster %q", are(nodes), k.options.clusterOf(first))
	return nil
}

// joinAll creates the cluster on the first node, and adds the other hosts. Virtual machines are slow,
// so they join concurrently, and the steps are reported.
func (k *keeper) joinAll(ctx context.Context, members []string) error {
	first, others := members[0], members[1:]
	cluster := testcluster.Cluster{Name: k.options.clusterOf(first), Nodes: lists.Map(members, k.member), Run: k.machines.Exec}
	if k.vms == nil {
		return cluster.Form(ctx)
	}
	join := func(name string) error { return cluster.Add(ctx, k.member(name)) }
	k.tell("creating the cluster on %s", first)
	if err := join(first); err != nil {
		return err
	}
	if err := k.setFailureTimeout(ctx, first); err != nil || len(others) == 0 {
		return err
	}
	k.tell("adding %s", list(others))
	return each(others, join)
}

// apply writes a document to a node and applies it.
func (k *keeper) apply(ctx context.Context, node, path, text string) error {
	if err := Write(ctx, k.host(node), path, []byte(text)); err != nil {
		return err
	}
	_, err := k.machines.Exec(ctx, node, "crm", "-y", "apply", path)
	return err
}

// member describes how a host joins its cluster.
func (k *keeper) member(name string) testcluster.Node {
	observer := slices.ContainsFunc(k.options.Nodes, func(n Node) bool { return n.Name == name && n.Observer })
	node := testcluster.Node{Name: name, Witness: name == Witness, Observer: observer}
	for link := range cmp.Or(k.options.Members, k.options.Links) {
		address := k.lab.Address(name, link).String()
		if ports := k.options.Ports; link < len(ports) && name != Witness { // which has a port of its own
			address = netip.AddrPortFrom(k.lab.Address(name, link), uint16(ports[link])).String()
		}
		node.Addresses = append(node.Addresses, address)
	}
	return node
}

// awaitMembers waits until every node takes part.
func (k *keeper) awaitMembers(ctx context.Context, names []string) error {
	client := api.NewClient(k.host(names[0]).daemonSocket())
	defer client.Close()
	enough := errors.New("all nodes have joined")
	err := client.Watch(ctx, 0, func(s *api.Status) error {
		online := lists.Count(s.Nodes, func(n api.Node) bool { return n.Online })
		if online == len(names) {
			return enough
		}
		return nil
	})
	if errors.Is(err, enough) {
		return nil
	}
	return errors.Join(context.Cause(ctx), err)
}
