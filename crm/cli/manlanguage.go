package cli

import "strings"

// blocks are the kinds of blocks, with what each is for. A test compares them with
// those that the language has.
var blocks = [][2]string{
	{`cluster "NAME" { }`, "networks, quorum, failure-timeout, watchdog"},
	{`node "NAME" { }`, "address, attributes and utilization of a node"},
	{`options { }`, "cluster options, such as no-quorum-policy"},
	{`defaults "resource|op" { }`, "meta-attributes of all resources, attributes of all operations"},
	{`fence "AGENT" "NAME" { }`, "a device that switches nodes off"},
	{`fence_topology "NAME" { }`, "the devices that fence a node, and the order in which they are tried"},
	{`resource "AGENT" "NAME" { }`, "a service: vip, filesystem, systemd, process, ocf:heartbeat:IPaddr2 and others; its parameters, op, meta, utilization, clone, promotable, with, after, prefers, avoids"},
	{`group "NAME" { }`, "resources that run on the same node and start in the listed order"},
	{`template "AGENT" "NAME" { }`, "settings shared by several resources: resource \"@NAME\""},
	{`clone, master "NAME" { }`, "resources that run on several nodes"},
	{`location, colocation, order, spread "NAME" { }`, "constraints"},
	{`ticket "NAME" { }`, "a resource runs, or is promoted, only while this cluster holds a ticket"},
	{`bundle "NAME" { }`, "a container bundle of Pacemaker, which this version rejects"},
	{`job "NAME" { }`, "a command that runs on a schedule, after other jobs or on request; see crm job"},
	{`tag "NAME" { }`, "a name that refers to several objects"},
	{`alert "script|mail|webhook|otlp" "NAME" { }`, "recipients of notifications about cluster events"},
	{`acl_role, acl_user, acl_group "NAME" { }`, "access control, with enable-acl = true; see crm access"},
	{`file "PATH" { }`, "a file that the cluster maintains on the nodes, from inline content or a source file; see crm file"},
	{`attachment "SOURCE" { }`, "the content of a source file, which crm apply appends to the document"},
	{`secret "NAME" { }`, "a secret that the cluster generates; see crm secret"},
	{`site "NAME" { }`, "the other one of two sites: its nodes, the shared ticket and a client certificate; see crm site"},
	{`fleet { }`, "the users who are allowed to run commands on the nodes; see crm run"},
	{`coordination { }`, "the key-value store for applications: listen addresses for etcd and ZooKeeper clients, quotas, and access to keys"},
	{`variable "NAME" { }, locals { }`, "named values: var.NAME, local.NAME"},
}

const languageIntro = `The configuration is a set of HCL documents, which consist of blocks with arguments. 'crm apply FILE' replaces the document that has the same name as the file, 'crm plan FILE' previews the effects, and 'crm ra info AGENT' lists an agent's parameters.`

const languageExample = `fence "ipmi" "ipmi-n1" {
  targets  = [n1]
  ip       = "10.0.9.11"
  username = "fence"
  password = secret("ipmi")
}
group "web" {
  resource "vip" "web_ip" { ip = "10.0.0.100" }
  resource "systemd" "nginx" {
    unit = "nginx.service"
    op "monitor" { interval = "10s" }
  }
}`

const languageRest = `secret("NAME") refers to the content of /var/lib/holdfast/secrets/NAME on each node, or of a systemd credential of that name; the value never appears in a document, plan or log. for_each repeats a block, and functions such as format, join and merge compute values.`

const languageWith = `with = [web] keeps a resource on the same node as web. If failures force the resource off that node, web moves with it. With meta { critical = false } in the resource, web stays and the resource remains stopped.`

const outputText = `Results are written to standard output. With -o json they are one value, and lists are never null. Errors and notes are written to standard error: as text, or with -o json as one JSON object per line, {"error": TEXT, "exit-code": NUMBER, "code": CODE, "findings": [...], "diagnostics": [...]} and {"note": TEXT, "code": CODE}. 'crm explain CODE' describes a code.`

func manLanguage(b *strings.Builder) {
	b.WriteString(".SH CONFIGURATION\n" + roff(languageIntro) + "\n")
	b.WriteString(".PP\n.RS\n.nf\n" + roff(languageExample) + "\n.fi\n.RE\n")
	for _, block := range blocks {
		b.WriteString(".TP\n\\fB" + roff(block[0]) + "\\fR\n" + roff(block[1]) + "\n")
	}
	b.WriteString(".PP\n" + roff(languageRest) + "\n")
	b.WriteString(".PP\n" + roff(languageWith) + "\n")
}
