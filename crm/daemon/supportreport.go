package daemon

import (
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nodelog"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/mask"
)

// systemFiles describe the machine in a report.
var systemFiles = map[string]string{
	"os-release": "/etc/os-release", "kernel": "/proc/version", "uptime": "/proc/uptime", "load": "/proc/loadavg",
	"memory": "/proc/meminfo", "mounts": "/proc/self/mounts",
}

// Report asks a member, which may be this node, for its part of a report.
func (d *Daemon) Report(ctx context.Context, node string, p nodelog.Period) (*api.NodeReport, error) {
	if node != d.name {
		return local.Ask(d.peer, node, func(c *api.Client) (*api.NodeReport, error) { return c.Report(ctx, p) })
	}
	r, c := ReportHere(ctx, d.cfg, p), d.Cluster()
	r.Node, r.Index, r.Cluster, r.Problems = d.name, d.State().Index, &c, c.Ailments()
	return r, nil
}

// ReportHere is the part of a report that needs no daemon. The values of this node's secrets
// are masked here, because no other node knows them.
func ReportHere(ctx context.Context, cfg Config, p nodelog.Period) *api.NodeReport {
	r := &api.NodeReport{Version: cfg.Version, At: time.Now().UTC(), System: map[string]string{"addresses": addressesText()}}
	for name, path := range systemFiles {
		if text, err := os.ReadFile(path); err == nil {
			r.System[name] = string(text)
		}
	}
	secrets := mask.New()
	for _, dir := range []string{os.Getenv("CREDENTIALS_DIRECTORY"), cfg.secretsDir()} {
		files, _ := os.ReadDir(dir) // most nodes have neither folder
		for _, f := range files {
			if value, err := cfg.secret(f.Name()); err == nil {
				secrets.Learn(value)
			}
		}
	}
	r.Log = nodelog.Read(ctx, OwnUnit, cfg.RecentLog, p)
	for i, line := range r.Log.Lines {
		r.Log.Lines[i].Text = secrets.Text(line.Text)
	}
	return r
}

func addressesText() string {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err.Error() + "\n"
	}
	var b strings.Builder
	for _, i := range interfaces {
		addresses, _ := i.Addrs() // an interface that has just gone has none
		fmt.Fprintf(&b, "%s mtu %d %s %v\n", i.Name, i.MTU, i.Flags, addresses)
	}
	return b.String()
}
