package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// keepalivedDir holds keepalived and its libraries in each host.
const keepalivedDir = "/opt/keepalived"

// unpack fetches keepalived with the libraries that this machine lacks, and collects them in "flat".
// It writes keepalived's version to the file "version".
const unpack = `set -e
mkdir partial root flat
apt-get install -qy --download-only --reinstall --no-install-recommends -o Dir::Cache::archives="$PWD" -o Debug::NoLocking=true keepalived
for package in *.deb; do dpkg -x "$package" root; done
dpkg-deb --show --showformat='${source:Upstream-Version}' keepalived_*.deb >version
find root -name keepalived -path '*bin/*' -exec cp {} flat \; -o -name 'lib*.so.*' -exec cp -L {} flat \;`

// programs returns the files that the hosts need for either manager, and keepalived's version.
func programs(ctx context.Context, crm string) ([]hosts.File, string, error) {
	dir, err := os.MkdirTemp("", "keepalived")
	if err != nil {
		return nil, "", err
	}
	defer os.RemoveAll(dir)
	cmd := exec.CommandContext(ctx, "sh", "-c", unpack)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, "", fmt.Errorf("cannot fetch Debian's keepalived: %w\n%s", err, out)
	}
	files := []hosts.File{
		{Path: "/usr/local/bin/crm", From: crm, Mode: 0o755},
		{Path: "/usr/lib/holdfast/fence/fence_hosts", Link: "/usr/local/bin/crm"},
	}
	names, _ := filepath.Glob(filepath.Join(dir, "flat", "*"))
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			return nil, "", err
		}
		files = append(files, hosts.File{Path: filepath.Join(keepalivedDir, filepath.Base(name)), Data: data, Mode: 0o755})
	}
	version, err := os.ReadFile(filepath.Join(dir, "version"))
	return files, string(version), err
}

type keepalived struct{ advertInterval string }

// The priorities are 150, 140 and 130, less what a host's file says.
const keepalivedConfig = `
track_file handicap {
    file /run/handicap
    weight -1
    init_file 0
}
vrrp_instance address {
    version 3
    interface eth0
    virtual_router_id 51
    priority %d
    advert_int %s
    track_file {
        handicap
    }
    virtual_ipaddress {
        %s/24
    }
    %s
}
`

const keepalivedUnit = `[Service]
Environment=LD_LIBRARY_PATH=` + keepalivedDir + `
ExecStart=` + keepalivedDir + `/keepalived --dont-fork --vrrp --use-file /etc/keepalived.conf
KillMode=process
`

func (keepalived) unit() string { return "keepalived" }

func (k keepalived) start(ctx context.Context, lab *hosts.Lab, withIPv6 bool) error {
	more := map[bool]string{true: "virtual_ipaddress_excluded {\n" + service6 + "/64\n}"}[withIPv6]
	for i, host := range lab.Hosts() {
		if err := lab.Install(host,
			hosts.File{Path: "/etc/keepalived.conf", Data: fmt.Appendf(nil, keepalivedConfig, 150-10*i, k.advertInterval, service.Addr(), more)},
			hosts.File{Path: "/etc/systemd/system/keepalived.service", Data: []byte(keepalivedUnit)},
		); err != nil {
			return err
		}
		if _, err := lab.Exec(ctx, host, "sh", "-c", "systemctl daemon-reload && systemctl start keepalived"); err != nil {
			return err
		}
	}
	return nil
}

// ready waits for the host with the highest priority to preempt the others.
func (keepalived) ready(_ context.Context, lab *hosts.Lab, holder string) bool {
	for _, host := range lab.Hosts() {
		if handicap, _ := os.ReadFile(lab.Path(host, "/run/handicap")); string(handicap) != "100\n" {
			return host == holder
		}
	}
	return false
}

// move lowers the holder's priority. It keeps the address until the next host has taken it, which is
// keepalived's shortest outage.
func (keepalived) move(ctx context.Context, lab *hosts.Lab, holder string) error {
	_, err := lab.Exec(ctx, holder, "sh", "-c", "echo 100 >/run/handicap")
	return err
}
