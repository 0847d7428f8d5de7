package config

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/agents/vip"
)

// TestStories reads testdata/*.txt. Each tells in prose what it shows, then
// has documents (NAME.hcl) and what comes of them (want). Lines of the prose
// that begin with "@" set options:
//
//	@ nodes n1 n2      nodes that the cluster knows without node blocks
//	@ agents           check parameters against the catalogue of the tests
//	@ lints            also show advice
//	@ run              as the cluster that is to act on it
//	@ var NAME=VALUE   a value for a variable
func TestStories(t *testing.T) { stories(t, ".", story) }

func story(t *testing.T, ar *txtar.Archive) string {
	opt := storyOptions(t, string(ar.Comment))
	var docs []Document
	for _, f := range ar.Files {
		docs = append(docs, Document{Name: f.Name, Text: f.Data})
	}
	d, diags := Decode(NewSet(docs...), opt)
	got := diags.String()
	if !diags.HasErrors() {
		if got != "" {
			got += "\n"
		}
		got += dump(d)
	}
	return got
}

func storyOptions(t *testing.T, prose string) Options {
	opt := Options{NoLints: true, ACLsWork: true, Variables: map[string]string{}}
	for line := range strings.Lines(prose) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != "@" {
			continue
		}
		switch words[1] {
		case "nodes":
			opt.KnownNodes = words[2:]
		case "agents":
			opt.Agents = ours()
		case "lints":
			opt.NoLints, opt.ACLsWork = false, false
		case "run":
			opt.ToRun, opt.ACLsWork = true, false
		case "var":
			name, value, _ := strings.Cut(strings.Join(words[2:], " "), "=")
			opt.Variables[name] = value
		default:
			t.Fatalf("unknown option %q", line)
		}
	}
	return opt
}

// dump is a configuration as one line per object and argument.
func dump(d *Decoded) string {
	var b bytes.Buffer
	for _, o := range d.objects() {
		fmt.Fprintf(&b, "%s %s  (%s)\n", o.kind, o.id, o.pos)
		for _, a := range o.args {
			fmt.Fprintf(&b, "    %s = %s", a.name, shownText(a.value))
			if a.masked {
				b.WriteString("  (masked)")
			}
			b.WriteByte('\n')
		}
	}
	for _, f := range d.Fences {
		fmt.Fprintf(&b, "device %s agent=%s targets=%v secrets=%v params=%d\n", f.Name, f.Agent, f.Targets, f.Secrets, len(f.Params))
	}
	return b.String()
}

// catalogue is a small set of agents with the metadata that tests need. Those that are
// ours judge parameters as on a node.
type catalogue struct{ registry.Set }

func ours() catalogue {
	return catalogue{registry.Set{VirtualServer: balance.New(balance.Config{}), VIP: vip.New(nil), Filesystem: filesystem.New(filesystem.DefaultConfig()), Systemd: systemd.New(systemd.DefaultConfig())}}
}

func (catalogue) Lookup(spec agents.Spec) (*agents.Metadata, error) {
	switch spec.String() {
	case "holdfast:virtual_server":
		return balance.New(balance.Config{}).Metadata(context.Background(), spec)
	case "holdfast:process":
		return &agents.Metadata{Parameters: []agents.Parameter{{Name: "command", Type: "string", Required: true}}}, nil
	case "holdfast:vip":
		return &agents.Metadata{Parameters: []agents.Parameter{
			{Name: "ip", Required: true, Short: "the address", Type: "string"},
			{Name: "prefix", Type: "integer"},
			{Name: "interface"},
		}}, nil
	case "ocf:heartbeat:IPaddr2":
		return &agents.Metadata{Parameters: []agents.Parameter{
			{Name: "ip", Required: true, Type: "string"},
			{Name: "cidr_netmask", Type: "string"},
			{Name: "nic"},
			{Name: "lvs_support", Type: "boolean"},
		}, Actions: []agents.ActionDef{{Name: "start", Timeout: 20 * time.Second}, {Name: "stop", Timeout: 20 * time.Second}}}, nil
	case "ocf:heartbeat:pgsql":
		return &agents.Metadata{Parameters: []agents.Parameter{
			{Name: "pgdata"},
			{Name: "rep_mode", Type: "select", Options: []string{"none", "async", "sync"}},
			{Name: "repuser"},
			{Name: "check_passwd", Secret: true},
		}, Actions: []agents.ActionDef{{Name: "start", Timeout: 120 * time.Second}, {Name: "stop", Timeout: 120 * time.Second}}}, nil
	case "systemd:nginx.service", "systemd:nginx", "systemd:php8.2-fpm":
		return &agents.Metadata{}, nil
	case "holdfast:filesystem", "ocf:heartbeat:Filesystem":
		return &agents.Metadata{Parameters: []agents.Parameter{{Name: "device"}, {Name: "directory"}, {Name: "fstype"}}}, nil
	case "ocf:test:listener": // OCF 1.1
		return &agents.Metadata{Parameters: []agents.Parameter{
			{Name: "ip", Unique: true, UniqueGroup: "address"}, {Name: "port", Unique: true, UniqueGroup: "address"},
		}}, nil
	case "ocf:test:old": // OCF 1.0
		return &agents.Metadata{Parameters: []agents.Parameter{{Name: "config", Unique: true}, {Name: "level", Unique: true}}}, nil
	case "ocf:heartbeat:mute":
		return nil, fmt.Errorf("meta-data: exit status 5")
	}
	return nil, ErrUnknownAgent
}

func (catalogue) FenceMetadata(agent string) (*agents.Metadata, error) {
	if agent == "fence_renamed" { // as it describes itself: old names are still called required
		return &agents.Metadata{Parameters: []agents.Parameter{
			{Name: "ip", Required: true, Replaces: "ipaddr"},
			{Name: "ipaddr", Required: true, Deprecated: true},
			{Name: "username", Required: true, Replaces: "login"},
			{Name: "login", Required: true, Deprecated: true},
		}}, nil
	}
	if agent == "sbd" {
		return &agents.Metadata{Parameters: []agents.Parameter{{Name: "devices", Required: true}}}, nil
	}
	if agent != "fence_ipmilan" {
		return nil, ErrUnknownAgent
	}
	return &agents.Metadata{Parameters: []agents.Parameter{
		{Name: "ip", Required: true}, {Name: "username"}, {Name: "password", Secret: true}, {Name: "lanplus", Type: "boolean"}, {Name: "delay", Type: "second"},
	}}, nil
}

func (catalogue) Agents() []string {
	return []string{"ocf:heartbeat:IPaddr2", "ocf:heartbeat:pgsql", "fence_ipmilan"}
}
