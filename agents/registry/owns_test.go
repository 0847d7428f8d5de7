package registry_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/agents/process"
	"github.com/holdfast-ha/holdfast/agents/registry"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/agents/vip"
)

// What the real agents say of parameters without a node: what a resource would
// own, else what is wrong.
func TestJudgedWithoutANode(t *testing.T) {
	proc, err := process.New(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	s := registry.Set{VIP: vip.New(nil), Filesystem: filesystem.New(filesystem.DefaultConfig()), Process: proc, Systemd: systemd.New(systemd.DefaultConfig())}
	for _, c := range []struct{ resource, want string }{
		{"vip ip=10.77.0.100/24", "ip: address 10.77.0.100"},
		{"vip ip=10.77.0.100 prefix=24 interface=eth0", "ip: address 10.77.0.100"},
		{"vip ip=FD00:77:0::100", "ip: address fd00:77::100"},
		{"vip ip=fe80::5 interface=eth1", "ip: address fe80::5 on eth1"},
		{"vip ip=10.77.0.320", `ip! parameter ip: "10.77.0.320" is not an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24`},
		{"filesystem device=/dev/vg/a directory=/srv/a/", "directory: directory /srv/a, device: device /dev/vg/a"},
		{"filesystem device=UUID=12 directory=/srv/a fstype=ext4", "directory: directory /srv/a, device: device /dev/disk/by-uuid/12"},
		{"filesystem device=srv:/a directory=/srv/a fstype=nfs", "directory: directory /srv/a"},
		{"filesystem device=tmpfs directory=/srv/a fstype=tmpfs", "directory: directory /srv/a"},
		{"filesystem device=/dev/vg/a directory=/srv/a options=subvol=x", "directory: directory /srv/a"},
		{"filesystem device=/srv directory=/srv/a options=bind", "directory: directory /srv/a"},
		{"filesystem device=/dev/vg/a directory=srv/a", `directory! parameter directory: "srv/a" is not an absolute path; did you mean "/srv/a"?`},
		{"systemd:nginx", ": systemd unit nginx.service"},
		{"systemd:nginx.service", ": systemd unit nginx.service"},
		{"systemd:web@", `! unit "web@" is a template; specify an instance, such as "web@1.service"`},
		{"process command=sleep", ""},
		{"process command=sleep pidfile=/run/x.pid", "pidfile: pid file /run/x.pid"},
		{"ocf:heartbeat:IPaddr2 ip=10.77.0.320", ""},
	} {
		fields := strings.Fields(c.resource)
		params := map[string]string{}
		for _, pair := range fields[1:] {
			name, value, _ := strings.Cut(pair, "=")
			params[name] = value
		}
		spec, err := agents.ParseSpec(fields[0])
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, o := range s.Owns(spec, params) {
			got = append(got, fmt.Sprintf("%s: %s", o.Parameter, o.Thing))
		}
		for _, p := range s.Check(spec, params) {
			got = append(got, fmt.Sprintf("%s! %s", p.Parameter, p.Text))
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.resource, text, c.want)
		}
	}
}
