package model

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/policy"
)

// plugin describes the replacement of a fence plugin of cluster-glue, which
// Holdfast cannot run.
type plugin struct {
	agent  string
	params map[string]string // old name to new name
	needs  []string          // parameters that the new agent requires
}

const hostList = "pcmk_host_list"

// login maps the names that most plugins use for their targets and credentials.
var login = map[string]string{
	"hostname": hostList, "hostlist": hostList, "ipaddr": "ip", "ip_address": "ip", "nodename": hostList,
	"userid": "username", "login": "username", "user": "username", "username": "username", "passwd": "password", "password": "password",
}

var plugins = map[string]plugin{
	"external/ipmi":    {agent: "ipmi", params: map[string]string{"priv": "privlvl"}},
	"ipmilan":          {agent: "fence_ipmilan", params: map[string]string{"priv": "privlvl", "port": "ipport", "auth": "auth"}},
	"external/sbd":     {agent: "sbd", params: map[string]string{"sbd_device": "devices", "crashdump": "crashdump"}, needs: []string{"devices"}},
	"external/libvirt": {agent: "libvirt", params: map[string]string{"hypervisor_uri": "uri"}},
	"external/vcenter": {
		agent: "fence_vmware_rest", needs: []string{"username", "password"},
		params: map[string]string{"VI_SERVER": "ip", "VI_PORTNUMBER": "ipport", "HOSTLIST": hostList},
	},
	"external/riloe":         {agent: "fence_ilo", params: map[string]string{"ilo_hostname": "ip", "ilo_user": "username", "ilo_password": "password"}},
	"external/ibmrsa":        {agent: "fence_rsa"},
	"external/ibmrsa-telnet": {agent: "fence_rsa"},
	"external/drac5":         {agent: "fence_drac5", needs: []string{"password"}},
	"external/ec2":           {agent: "fence_aws", needs: []string{"region", "pcmk_host_map"}},
	"external/kdumpcheck":    {agent: "fence_kdump"},
	"external/hmchttp":       {agent: "fence_lpar", params: map[string]string{"hmc_ipaddr": "ip"}, needs: []string{"managed"}},
	"ibmhmc":                 {agent: "fence_lpar", needs: []string{"username", "managed"}},
	"external/rackpdu":       {agent: "fence_apc_snmp", params: map[string]string{"pduip": "ip", "community": "community"}, needs: []string{"pcmk_host_map"}},
	"apcmastersnmp":          {agent: "fence_apc_snmp", params: map[string]string{"port": "ipport", "community": "community"}, needs: []string{"pcmk_host_map"}},
	"apcmaster":              {agent: "fence_apc", needs: []string{"pcmk_host_map"}},
	"wti_nps":                {agent: "fence_wti", needs: []string{"pcmk_host_map"}},
}

// otherPlugins have no replacement, and no slash in their names to tell them by.
var otherPlugins = []string{"ssh", "null", "meatware", "suicide", "apcsmart", "baytech", "bladehpi", "cyclades", "drac3", "nw_rpc100s", "rcd_serial", "rps10", "wti_mpc"}

var placeholders = map[string]string{
	"devices": `"/dev/disk/by-id/DISK"`, "password": `secret("NAME")`, "pcmk_host_map": `"NODE1:PLUG1;NODE2:PLUG2"`,
}

// ReplacePlugin gives a fence device that uses a plugin of cluster-glue the agent
// for the same hardware. sbdDevices are the disks of sbd, if they are known.
//
// A missing parameter is never invented: a device that looks complete and cannot
// fence would be noticed only when a node is lost.
func ReplacePlugin(r *policy.Resource, sbdDevices []string) []Remark {
	if r.Class != FenceClass {
		return nil
	}
	var remarks []Remark
	remark := func(write, text string) {
		remarks = append(remarks, Remark{Pos: r.Pos, Object: r.ID, Text: text, Write: write})
	}
	old := r.Type
	p, ok := replacement(r)
	if !ok {
		if strings.Contains(old, "/") || slices.Contains(otherPlugins, old) {
			remark(fmt.Sprintf(`fence "ipmi" %q { … }`, r.ID), old+" cannot run here and has no equivalent, so it cannot fence; see 'crm ra list stonith', for example:")
		}
		return remarks
	}
	r.Type = p.agent
	text := old + " becomes " + p.agent
	if dropped := p.translate(r); len(dropped) > 0 {
		text += ", without " + strings.Join(dropped, ", ")
	}
	remark("crm fence test NODE", text+"; test the device before you rely on it:")
	if _, has := Value(r.Params, "devices"); p.agent == "sbd" && !has {
		Update(&r.Params, policy.Pair{Name: "devices", Value: strings.Join(sbdDevices, ",")})
	}
	for _, name := range p.needs {
		if _, has := Value(r.Params, name); has {
			continue
		}
		text := p.agent + " needs " + name + ", which the input does not have; add:"
		if name == "devices" {
			text = "sbd needs the disks listed in SBD_DEVICE: import /etc/sysconfig/sbd (or /etc/default/sbd) too, or add:"
		}
		remark(name+" = "+cmp.Or(placeholders[name], `"`+strings.ToUpper(name)+`"`), text)
	}
	return remarks
}

// replacement chooses the new agent, and removes the parameters that decided it.
func replacement(r *policy.Resource) (plugin, bool) {
	p, ok := plugins[r.Type]
	if r.Type != "external/ipmi" {
		return p, ok
	}
	// The plugin speaks IPMI 1.5 unless told otherwise, the built-in device only 2.0.
	if via, _ := Value(r.Params, "interface"); via != "lanplus" {
		p.agent = "fence_ipmilan"
	}
	// With these methods, passwd is the name of a file or variable.
	if method, _ := Value(r.Params, "passwd_method"); method == "file" || method == "env" {
		Update(&r.Params, policy.Pair{Name: "passwd"})
		p.needs = []string{"password"}
	}
	Update(&r.Params, policy.Pair{Name: "interface"}, policy.Pair{Name: "passwd_method"})
	return p, true
}

// translate renames the parameters, and returns those that have no counterpart.
func (p plugin) translate(r *policy.Resource) (dropped []string) {
	given := slices.Clone(r.Params)
	for i, s := range given {
		var pairs []policy.Pair
		for _, pair := range s.Pairs {
			name := cmp.Or(p.params[pair.Name], login[pair.Name])
			switch {
			case name != "":
				next := renamed(name, pair)
				if _, explicit := Value(given, next.Name); next.Value != "" && (!explicit || next.Name == pair.Name) {
					pairs = append(pairs, next)
				}
			case strings.HasPrefix(pair.Name, "pcmk_"), slices.Contains(p.needs, pair.Name), pair.Name == "priority", pair.Name == "stonith-timeout", pair.IDRef != "":
				pairs = append(pairs, pair)
			default:
				dropped = append(dropped, pair.Name)
			}
		}
		r.Params[i].Pairs = pairs
	}
	r.Params = slices.DeleteFunc(r.Params, func(s policy.NVSet) bool { return len(s.Pairs) == 0 && s.IDRef == "" })
	return dropped
}

// renamed gives a parameter its new name, and its value the form of the new agent.
func renamed(name string, p policy.Pair) policy.Pair {
	p.Name = name
	items := List(p.Value)
	switch {
	case name == "privlvl":
		if p.Value = strings.ToLower(p.Value); p.Value == "admin" {
			p.Value = "administrator"
		}
	case name == "auth" && p.Value == "straight":
		p.Value = "password"
	case name == "devices":
		p.Value = strings.Join(items, ",")
	case name == hostList && p.Value == "AUTO":
		p.Value = ""
	case name == hostList && strings.ContainsAny(p.Value, ":="): // nodes with the names of their virtual machines
		for i, item := range items {
			node, machine, _ := strings.Cut(strings.Replace(item, "=", ":", 1), ":")
			items[i] = node + ":" + cmp.Or(machine, node)
		}
		p.Name, p.Value = "pcmk_host_map", strings.Join(items, ";")
	case name == hostList:
		p.Value = strings.Join(items, " ")
	}
	return p
}

// List splits at commas, semicolons and white space.
func List(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return c == ',' || c == ';' || unicode.IsSpace(c) })
}
