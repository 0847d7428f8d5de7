package console

import (
	"cmp"
	"os"
	"reflect"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// EnvOr is a variable of the environment, or fallback if that is empty.
func EnvOr(name, fallback string) string { return cmp.Or(os.Getenv(name), fallback) }

// StateDir is the daemon's folder of identity, log and secrets.
func StateDir() string { return EnvOr("HOLDFAST_STATE", daemon.DefaultConfig().StateDir) }

// RunDir is the daemon's folder of sockets and marks.
func RunDir() string { return EnvOr("HOLDFAST_RUN", daemon.DefaultConfig().RunDir) }

// defaultSocket is where the daemon of an installed system listens, unless
// HOLDFAST_SOCKET says otherwise.
func defaultSocket() string {
	return EnvOr("HOLDFAST_SOCKET", "/run/holdfast/crm.sock")
}

// API is the client for the daemon.
func (a *App) API() *api.Client {
	if a.client == nil || a.clientOf != a.remote {
		a.client, a.clientOf = a.NewClient(), a.remote
	}
	a.client.OnAnswer(a.Readable)
	a.client.Hurry(a.NoWait && a.waitGiven && !a.probe)
	return a.client
}

// verbatim are parts of answers that have several lines: configuration text, which
// is printed as it was written, and types that remove control characters themselves.
var verbatim = []reflect.Type{
	reflect.TypeFor[state.Document](), reflect.TypeFor[config.Diagnostic](), reflect.TypeFor[agents.Metadata](),
	reflect.TypeFor[config.ArgumentChange](), reflect.TypeFor[apitypes.FileDifference](),
}

// Readable makes an answer of the daemon fit for a terminal: comments, reasons
// and attributes, which users and services wrote, are one printable line each.
// JSON escapes them, and keeps every letter.
func (a *App) Readable(answer any) {
	if a.Output == Text {
		plain.Values(answer, verbatim...)
	}
}

// How long a remote client waits for a silent node. A command allows for a slow line; a page
// just asks again.
const (
	commandSilence = 6 * time.Second
	PageSilence    = 2 * time.Second
)

// remote are the flags that name a cluster on the network.
type remote struct {
	servers     string
	certificate string // a file's path
}

func remoteFromEnvironment() remote {
	return remote{servers: os.Getenv("HOLDFAST_SERVER"), certificate: os.Getenv("HOLDFAST_CERTIFICATE")}
}

// IsRemote reports whether the cluster is asked over the network.
func (a *App) IsRemote() bool { return a.remote != remote{} }

// preferSocket lets --socket override a remote cluster that the environment or the shell has set.
func (a *App) preferSocket(root *cobra.Command) {
	if f := root.PersistentFlags(); f.Changed("socket") && !f.Changed("server") && !f.Changed("certificate") {
		a.remote = remote{}
	}
}

// NewClient makes a client that leaves texts as they are.
func (a *App) NewClient() *api.Client { return a.ClientWith(commandSilence) }

// ClientWith never falls back to the control socket: that may be another cluster's.
func (a *App) ClientWith(timeout time.Duration) *api.Client {
	if !a.IsRemote() {
		client := api.NewClient(a.Socket)
		if dir := StateDir(); storage.Exists(daemon.MembershipDir(dir)) && (a.Socket == daemon.DefaultConfig().SocketPath()) == (dir == daemon.DefaultConfig().StateDir) {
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
		return nil, "--server needs --certificate FILE; 'crm access issue' on a node creates one"
	}
	text, err := ReadFile(f.certificate)
	if err != nil {
		return nil, "--certificate: " + err.Error()
	}
	if r, err = api.ParseRemote(AsWritten(text)); err != nil {
		return nil, "--certificate " + f.certificate + ": " + err.Error()
	}
	if f.servers != "" {
		if r.Servers, err = api.ParseServers(f.servers); err != nil {
			return nil, "--server: " + err.Error()
		}
	}
	if len(r.Servers) == 0 {
		return nil, "no node was specified: use --server ADDRESS"
	}
	return r, ""
}

// UsesDaemon reports whether the command has asked a daemon.
func (a *App) UsesDaemon() bool { return a.client != nil }
