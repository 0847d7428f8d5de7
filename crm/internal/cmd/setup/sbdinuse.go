package setup

import (
	"context"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
)

// usesOf says for each disk that serves another purpose what it holds and which resource has it.
func usesOf(ctx context.Context, a *console.App, set sbd.Set) ([]string, error) {
	configured := configuredDisks(ctx, a)
	var out []string
	for _, d := range set {
		head, tail, err := d.Ends(filesystem.EndLength)
		if err != nil {
			return nil, exit.Errorf(exit.NoInput, "%w", err)
		}
		if _, err := sbd.DecodeHeader(head); err == nil {
			tail = nil // slots leave the end as it was, so what is there is older than they are
		}
		var uses []string
		if what := filesystem.Contents(head, tail); what != "" {
			uses = append(uses, "holds "+what)
		}
		for _, c := range configured {
			if !c.Slots && sameDisk(ctx, d.Path(), c) {
				uses = append(uses, "is the device of "+c.Resource)
			}
		}
		if len(uses) > 0 {
			out = append(out, d.Path()+" "+strings.Join(uses, " and "))
		}
	}
	return out, nil
}

// configuredDisks are the disks of the resources. Disks are also prepared before there is a cluster.
func configuredDisks(ctx context.Context, a *console.App) []config.Disk {
	d, err := configure.PresentDecoded(ctx, a)
	if err != nil && exit.CodeOf(err) != exit.NotConnected {
		a.Note("warning: it is not known which disks the resources have: %v", err)
	}
	if d == nil {
		return nil
	}
	return config.Disks(d.Policy, registry.Set{Filesystem: new(filesystem.Agent)})
}

// sameDisk reports whether a path leads to a configured disk on this machine.
func sameDisk(ctx context.Context, path string, c config.Disk) bool {
	if number := filesystem.Number(ctx, path); number != "" {
		return number == filesystem.Number(ctx, c.Name)
	}
	one, _ := os.Stat(path)
	other, _ := os.Stat(c.Path)
	return os.SameFile(one, other)
}
