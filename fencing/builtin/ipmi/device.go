package ipmi

import (
	"context"
	"encoding/hex"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing/agent"
	"github.com/holdfast-ha/holdfast/fencing/builtin/power"
)

// Name is how a configuration names this agent.
const Name = "ipmi"

// Device is the fence device. It holds nothing: each request has a session of
// its own.
type Device struct{}

// privileges are the levels by which a user may log in, from 1.
var privileges = []string{"callback", "user", "operator", "administrator"}

// Metadata describes the device. The parameters are named as fence_ipmilan's.
func (Device) Metadata() agent.Metadata {
	params := []agent.Param{
		{Name: "ip", Type: "string", Obsoletes: "ipaddr", ShortDesc: "Address or name of the BMC"},
		{Name: "ipport", Type: "integer", Default: "623", HasDefault: true, ShortDesc: "UDP port of the BMC"},
		{Name: "username", Type: "string", Obsoletes: "login", ShortDesc: "BMC user name, up to 16 bytes"},
		{Name: "password", Type: "string", Obsoletes: "passwd", ShortDesc: "BMC password, up to 20 bytes"},
		{Name: "privlvl", Type: "select", Options: privileges, Default: "administrator", HasDefault: true, ShortDesc: "Privilege level; operator is enough"},
		{Name: "cipher", Type: "select", Options: []string{"17", "3"}, ShortDesc: "Cipher suite; by default 17, or 3 if the BMC does not support 17"},
		{Name: "hexadecimal_kg", Type: "string", ShortDesc: "Key of the BMC (Kg) in hexadecimal digits, if it has one"},
		{Name: "login_timeout", Type: "second", Default: "5", HasDefault: true, ShortDesc: "Timeout for logging in to the BMC"},
		{Name: "shell_timeout", Type: "second", Default: "3", HasDefault: true, ShortDesc: "Timeout for the BMC's response to a command"},
		{Name: "port_as_ip", Type: "boolean", ShortDesc: "Use the parameter plug as the address of the BMC"},
		{Name: "plug", Type: "string", Obsoletes: "port", ShortDesc: "The address of the BMC if port_as_ip is set; otherwise unused, because a BMC controls only one machine"},
	}
	for _, old := range []string{"ipaddr", "login", "passwd", "port"} {
		params = append(params, agent.Param{Name: old, Type: "string", Deprecated: true, ShortDesc: "Deprecated alias of another parameter"})
	}
	return agent.Metadata{
		Name: Name, ShortDesc: "Controls the power of a machine through its BMC, using IPMI 2.0 over LAN",
		LongDesc: "Built in: no program is run. It takes the parameters of fence_ipmilan, so to convert a device, change only the name of its\n" +
			"agent. A session always has authentication, integrity and encryption (lanplus). A reboot powers off, verifies, and powers on.",
		Params:  slices.Concat(params, power.Params("auth", "ipmitool_path", "ipmitool_timeout", "lanplus", "method", "sudo", "sudo_path", "use_sudo")),
		Actions: power.Actions(),
	}
}

// Run answers one request.
func (d Device) Run(ctx context.Context, req agent.Request) agent.Result {
	a, err := accountOf(d.Metadata().Values(req.Params))
	if err != nil {
		return power.Result(err)
	}
	m := &machine{account: a}
	defer m.leave()
	return power.Run(ctx, req, d.Metadata(), m)
}

func accountOf(v agent.Values) (account, error) {
	host := v.Text("ip")
	if v.Flag("port_as_ip") {
		host = v.Text("plug")
	}
	a := account{
		address: net.JoinHostPort(strings.Trim(host, "[]"), v.Text("ipport")),
		user:    v.Text("username"), password: v.Text("password"), suites: suites,
		privilege: byte(1 + slices.Index(privileges, v.Text("privlvl"))),
		login:     v.Time("login_timeout"), command: v.Time("shell_timeout"),
	}
	if id := v.Text("cipher"); id != "" {
		a.suites = slices.DeleteFunc(slices.Clone(suites), func(s suite) bool { return s.id != id })
	}
	var err error
	a.kg, err = hex.DecodeString(strings.TrimPrefix(v.Text("hexadecimal_kg"), "0x"))
	switch {
	case host == "":
		return a, errors.New("the fence device needs the parameter ip, the address of the BMC")
	case err != nil || len(a.kg) > 20:
		return a, errors.New("hexadecimal_kg must be at most 40 hexadecimal digits")
	case len(a.user) > 16:
		return a, errors.New("username is longer than 16 bytes, the IPMI limit")
	case len(a.password) > 20:
		return a, errors.New("password is longer than 20 bytes, the IPMI limit")
	}
	return a, nil
}

// Functions and commands.
const (
	functionChassis = 0x00
	functionApp     = 0x06
	powerDown       = 0x00
	powerUp         = 0x01
)

// machine is a power.Switch. It logs in when it has to: also again, after a BMC
// has lost the session together with its machine's power.
type machine struct {
	account
	session *session
}

// IsOn asks for the chassis status.
func (m *machine) IsOn(ctx context.Context) (bool, error) {
	data, err := m.do(ctx, command{function: functionChassis, number: 0x01})
	if err != nil {
		return false, err
	}
	if len(data) < 3 {
		return false, errors.New("the chassis status is truncated")
	}
	return data[0]&1 != 0, nil
}

// Set gives the chassis control command.
func (m *machine) Set(ctx context.Context, on bool) error {
	state := byte(powerDown)
	if on {
		state = powerUp
	}
	_, err := m.do(ctx, command{function: functionChassis, number: 0x02, data: []byte{state}})
	return err
}

func (m *machine) do(ctx context.Context, c command) ([]byte, error) {
	if m.session == nil {
		s, err := m.connect(ctx)
		if err != nil {
			return nil, err
		}
		m.session = s
		if _, err := s.do(ctx, command{function: functionApp, number: 0x3b, data: []byte{m.privilege}}); err != nil {
			m.leave()
			return nil, err
		}
	}
	data, err := m.session.do(ctx, c)
	var said completion
	if err != nil && !errors.As(err, &said) {
		m.leave()
	}
	return data, err
}

// leave ends the session, if there is one. That the BMC may not hear of it is
// no error.
func (m *machine) leave() {
	if m.session != nil {
		_ = m.session.end()
		m.session = nil
	}
}
