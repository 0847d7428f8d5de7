package cli

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// How long a remote client waits for a silent node. A command allows for a slow line; a page
// just asks again.
const (
	commandSilence = 6 * time.Second
	pageSilence    = 2 * time.Second
)

// remote are the flags that name a cluster on the network.
type remote struct {
	servers     string
	certificate string // a file's path
}

func remoteFromEnvironment() remote {
	return remote{servers: os.Getenv("HOLDFAST_SERVER"), certificate: os.Getenv("HOLDFAST_CERTIFICATE")}
}

func (a *App) isRemote() bool { return a.remote != remote{} }

// preferSocket lets --socket override a remote cluster that the environment or the shell has set.
func (a *App) preferSocket(root *cobra.Command) {
	if f := root.PersistentFlags(); f.Changed("socket") && !f.Changed("server") && !f.Changed("certificate") {
		a.remote = remote{}
	}
}

// newClient makes a client that leaves texts as they are.
func (a *App) newClient() *api.Client { return a.clientWith(commandSilence) }

// clientWith never falls back to the control socket: that may be another cluster's.
func (a *App) clientWith(timeout time.Duration) *api.Client {
	if !a.isRemote() {
		client := api.NewClient(a.Socket)
		if dir := stateDir(); storage.Exists(daemon.MembershipDir(dir)) && (a.Socket == daemon.DefaultConfig().Socket) == (dir == daemon.DefaultConfig().StateDir) {
			return client.OfMember()
		}
		return client
	}
	r, problem := a.remote.read()
	if problem != "" {
		return api.NewFailingClient(&api.Error{Kind: api.BadRequest, Message: problem})
	}
	return api.NewRemoteClient(r, timeout)
}

func (f remote) read() (r *api.Remote, problem string) {
	if f.certificate == "" {
		return nil, "--server needs --certificate FILE; 'crm access issue' on a node makes one"
	}
	text, err := readFile(f.certificate)
	if err != nil {
		return nil, "--certificate: " + err.Error()
	}
	if r, err = api.ParseRemote(asWritten(text)); err != nil {
		return nil, "--certificate " + f.certificate + ": " + err.Error()
	}
	if f.servers != "" {
		if r.Servers, err = api.ParseServers(f.servers); err != nil {
			return nil, "--server: " + err.Error()
		}
	}
	if len(r.Servers) == 0 {
		return nil, "no node is named: say --server ADDRESS"
	}
	return r, ""
}

// localCommands act on the machine that they run on, or on its node. Remotely that would be the
// laptop, or whichever node answers.
var localCommands = []string{
	"agent", "cluster adopt", "cluster init", "cluster join", "cluster leave", "cluster recover", "cluster rekey",
	"demo", "lab", "resource debug", "sbd", "witness",
}

func refuseLocalCommand(a *App, cmd *cobra.Command) error {
	path := strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ") + " "
	if a.isRemote() && slices.ContainsFunc(localCommands, func(c string) bool { return strings.HasPrefix(path, c+" ") }) {
		return exitf(ExitUsage, "%s acts on the machine that it runs on: run it there, without --server, --certificate, HOLDFAST_SERVER and HOLDFAST_CERTIFICATE", cmd.CommandPath())
	}
	return nil
}
