package redfish

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/power"
)

// Name is how a configuration names this agent.
const Name = "redfish"

// Device is the fence device. It holds nothing.
type Device struct{}

// Metadata describes the device. The parameters are named as fence_redfish's.
func (Device) Metadata() agent.Metadata {
	params := []agent.Param{
		{Name: "ip", Type: "string", Obsoletes: "ipaddr", ShortDesc: "Address or name of the controller"},
		{Name: "ipport", Type: "integer", Default: "443", HasDefault: true, ShortDesc: "HTTPS port of the controller"},
		{Name: "username", Type: "string", Obsoletes: "login", ShortDesc: "User name for the controller"},
		{Name: "password", Type: "string", Obsoletes: "passwd", ShortDesc: "Password for the controller"},
		{Name: "redfish_uri", Type: "string", Obsoletes: "redfish-uri", Default: "/redfish/v1", HasDefault: true, ShortDesc: "Root path of the Redfish service"},
		{Name: "systems_uri", Type: "string", Obsoletes: "systems-uri", ShortDesc: "Redfish path of the system to control, for example /redfish/v1/Systems/1; optional if the controller manages only one system"},
		{Name: "ssl_insecure", Type: "boolean", ShortDesc: "Do not check the controller's certificate"},
		{Name: "shell_timeout", Type: "second", Default: "10", HasDefault: true, ShortDesc: "Timeout for each request to the controller"},
		{Name: "port_as_ip", Type: "boolean", ShortDesc: "Use the parameter plug as the address of the controller"},
		{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "The Id of the system, if the controller manages several"},
	}
	for _, old := range []string{"ipaddr", "login", "passwd", "port", "redfish-uri", "systems-uri"} {
		params = append(params, agent.Param{Name: old, Type: "string", Deprecated: true, ShortDesc: "Deprecated alias of another parameter"})
	}
	return agent.Metadata{
		Name: Name, ShortDesc: "Controls the power of a machine through its controller, using Redfish",
		LongDesc: "Built in: no program is run. It takes the parameters of fence_redfish, so to convert a device, change only its agent.\n" +
			"A reboot powers off, verifies, and powers on.",
		Params:  slices.Concat(params, power.Params("gnutlscli_path", "login_timeout", "ssl", "ssl_secure")),
		Actions: power.Actions(),
	}
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	v := d.Metadata().Values(req.Params)
	host := v.Text("ip")
	if v.Flag("port_as_ip") {
		host = v.Text("plug")
	}
	if host == "" {
		return power.Result(errors.New("the fence device needs the parameter ip, the address of the controller"))
	}
	c := newClient(net.JoinHostPort(strings.Trim(host, "[]"), v.Text("ipport")), v.Flag("ssl_insecure"), v.Time("shell_timeout"))
	c.user, c.password, c.root = v.Text("username"), v.Text("password"), v.Text("redfish_uri")
	defer c.close()
	return power.Run(ctx, req, d.Metadata(), &system{client: c, uri: v.Text("systems_uri"), id: v.Text("plug")})
}
