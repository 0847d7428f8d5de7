package precheck

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/program"
	"github.com/holdfast-ha/holdfast/policy"
)

// remarkOnNotify names the imported notify scripts that this machine can not run. Their process would
// start all the same, since it ignores their results. Only commands that begin with a full path are looked at.
func remarkOnNotify(agent agents.Spec, params map[string]string) string {
	env, _ := program.Variables(params["environment"]) // the agent has read it
	if agent.Class != agents.BuiltIn || !strings.Contains(params["command"], `eval "$MASTER"`) {
		return ""
	}
	var lacks []string
	for command := range strings.SplitSeq(env["MASTER"]+"; "+env["BACKUP"], "; ") {
		script, problems := check.New(check.Exec, map[string]string{"command": command})
		if len(problems) > 0 || !filepath.IsAbs(script.Files()[0]) {
			continue
		}
		if err := script.Lacks(); err != nil && !slices.Contains(lacks, err.Error()) {
			lacks = append(lacks, err.Error())
		}
	}
	if len(lacks) == 0 {
		return ""
	}
	return "a notify script cannot be run: " + strings.Join(lacks, "; ")
}

// keepalivedHolds are the addresses and the names of the scripts in the configuration of a keepalived.
type keepalivedHolds struct {
	addresses map[string]bool
	scripts   map[string]bool
}

// readKeepalived finds nothing unless keepalived runs or starts at boot. root is "/".
func readKeepalived(root string) keepalivedHolds {
	read := func(path ...string) string {
		text, _ := os.ReadFile(filepath.Join(root, filepath.Join(path...)))
		return strings.TrimSpace(string(text))
	}
	links, _ := filepath.Glob(filepath.Join(root, "etc/systemd/system/*.wants/keepalived.service")) // the pattern is well-formed
	if len(links) == 0 && read("proc", read("run/keepalived.pid"), "comm") != "keepalived" {
		return keepalivedHolds{}
	}
	k := keepalivedHolds{addresses: map[string]bool{}, scripts: map[string]bool{}}
	files, _ := filepath.Glob(filepath.Join(root, "etc/keepalived/*.conf"))
	included, _ := filepath.Glob(filepath.Join(root, "etc/keepalived/*/*.conf"))
	for _, file := range slices.Concat(files, included) {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			words := append(strings.Fields(line), "", "")
			if strings.HasPrefix(words[0], "virtual_ipaddress") && words[1] == "{" { // a block on one line
				words = words[2:]
			}
			if ip, ok := AddressIn(words[0]); ok {
				k.addresses[ip] = true
			}
			if words[0] == "vrrp_script" && words[1] != "" {
				k.scripts[words[1]] = true
			}
		}
	}
	return k
}

// KeepalivedRival is a warning if a keepalived under root, which is "/", has the address of one of these resources.
func KeepalivedRival(root string, resources []policy.Action) string {
	k := readKeepalived(root)
	for _, a := range resources {
		if ip, _ := AddressIn(a.Params["ip"]); a.Class == vip.Class && a.Type == vip.Type && k.addresses[ip] {
			return "keepalived runs or starts at boot, and manages the address " + ip + " of " + a.Resource + ", so two nodes would hold it; run: systemctl disable --now keepalived"
		}
	}
	return ""
}

// explain adds a warning to an agent's answer if keepalived has the address of a vip, or a tracked script. It would
// hold that address too, on the node that it chooses. The vip's advice to take another address or MAC is wrong then,
// so [agents.Result.Taken] replaces its reason.
func (k keepalivedHolds) explain(q Question, params map[string]string, a Answer, taken string) Answer {
	const remark = "keepalived runs or starts at boot with the same addresses, which would cause address conflicts; before you apply, run: systemctl disable --now keepalived"
	ip, _ := AddressIn(params["ip"])
	script, _ := track.Read(state.BaseName(q.Resource), q.Agent, params)
	if a.Code == agents.ErrConfigured || !(q.Agent == vip && k.addresses[ip]) && !k.scripts[script.Attribute] {
		return a
	}
	if a.Code == agents.OK {
		a.Finding = fault.StartsAtBoot
	}
	if a.Reason != "" {
		a.Reason = cmp.Or(taken, a.Reason) + ". Also: "
	}
	a.Reason += remark
	return a
}
