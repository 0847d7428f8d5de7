package precheck

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// lacksHardware looks for the device or interface of the agents that most imported clusters use. To
// validate-all, Filesystem says that all is well without its device, and IPaddr2 does not say what is
// wrong (resource-agents 4.12).
func lacksHardware(agent agents.Spec, params map[string]string) (a Answer, found bool) {
	a = Answer{Status: agents.Done, Code: agents.ErrInstalled, Own: true}
	if device := params["device"]; agent.String() == "ocf:heartbeat:Filesystem" && strings.HasPrefix(device, "/dev/") {
		_, err := os.Stat(device)
		a.Reason, a.Paths = fmt.Sprintf("device %s does not exist on this node", device), []string{device}
		return a, errors.Is(err, fs.ErrNotExist)
	}
	if names := bringsAddress[agent.String()]; names != nil && params[names["interface"]] != "" {
		name, _, _ := strings.Cut(params[names["interface"]], ":") // after it comes a label
		_, err := net.InterfaceByName(name)
		a.Reason, a.Paths = fmt.Sprintf("parameter %s: this node has no interface %s", names["interface"], name), []string{"/sys/class/net/" + name}
		return a, err != nil
	}
	return Answer{}, false
}
