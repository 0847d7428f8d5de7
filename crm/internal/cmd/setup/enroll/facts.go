package enroll

import (
	"cmp"
	"context"
	"encoding/json"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Facts describe a machine before it is changed.
type Facts struct {
	Name    string     // the host name without its domain
	Arch    string     // as GOARCH
	Reached netip.Addr // at which its sshd accepted the connection; may be unknown
	Systemd bool
	Format  string // of its packages: "deb", "rpm" or ""

	Program  string // the path of an installed crm, or ""
	Version  string // of Program; "" if that is not Holdfast
	Packaged bool   // Program belongs to the package
	Running  bool   // the daemon's unit is enabled and active
	Identity Identity
}

// Identity is the public record of a node's membership. It is empty on a machine that is not a node.
type Identity struct {
	ClusterID string `json:"cluster_id"`
	Cluster   string `json:"cluster_name"`
	Node      string `json:"node"`
}

const identityDir = "/var/lib/holdfast/identity"

// These scripts print lines of the form NAME=VALUE.
const (
	userFacts = `echo "uid=$(id -u)"
echo "name=$(uname -n)"
echo "machine=$(uname -m)"
echo "connection=$SSH_CONNECTION"`

	rootFacts = `if [ -d /run/systemd/system ]; then echo systemd=yes; fi
if [ -e /etc/debian_version ]; then echo format=deb; elif command -v rpm >/dev/null; then echo format=rpm; fi
if systemctl -q is-active holdfast && systemctl -q is-enabled holdfast; then echo running=yes; fi
crm=/usr/bin/crm
if [ -e /usr/lib/holdfast/hooks ]; then echo packaged=yes; elif [ -e /usr/local/bin/crm ]; then crm=/usr/local/bin/crm; fi
if [ -e $crm ]; then echo program=$crm; echo "version=$($crm -o json version | tr -d '\n')"; fi
if [ -e "$1" ]; then echo "identity=$(tr -d '\n' <"$1")"; fi`
)

// architectures translates the names that uname and rpm use.
var architectures = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}

// Inspect logs in, becomes root and reads the machine's facts.
func (h *Host) Inspect(ctx context.Context, askPassword func(prompt string) ([]byte, error)) (Facts, error) {
	user, err := h.values(ctx, userFacts)
	if err == nil && user["uid"] != "0" {
		err = h.becomeRoot(ctx, askPassword)
	}
	if err != nil {
		return Facts{}, err
	}
	root, err := h.values(ctx, rootFacts, identityDir+"/cluster.json")
	if err != nil {
		return Facts{}, err
	}
	var installed struct{ Version string }
	_ = json.Unmarshal([]byte(root["version"]), &installed) // other programs named crm print no JSON
	f := Facts{
		Arch: cmp.Or(architectures[user["machine"]], user["machine"]), Systemd: root["systemd"] != "", Format: root["format"],
		Program: root["program"], Version: installed.Version, Packaged: root["packaged"] != "", Running: root["running"] != "",
	}
	f.Name, _, _ = strings.Cut(user["name"], ".")
	if ends := strings.Fields(user["connection"]); len(ends) == 4 {
		f.Reached, _ = netip.ParseAddr(ends[2])
	}
	if record, found := root["identity"]; found {
		if err := json.Unmarshal([]byte(record), &f.Identity); err != nil {
			return f, exit.Errorf(exit.Config, "%s is damaged: %w", identityDir, err)
		}
	}
	return f, nil
}

func (h *Host) values(ctx context.Context, script string, args ...string) (map[string]string, error) {
	output, err := h.run(ctx, nil, script, args...)
	values := map[string]string{}
	for line := range strings.Lines(output) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = value
	}
	return values, err
}
