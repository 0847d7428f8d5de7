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
	{`fence_topology "NAME" { }`, "which devices fence a node, in which order"},
	{`resource "AGENT" "NAME" { }`, "a service: vip, filesystem, systemd, process, ocf:heartbeat:IPaddr2 and others; its parameters, op, meta, utilization, clone, promotable, with, after, prefers, avoids"},
	{`group "NAME" { }`, "resources that start in their order on one node"},
	{`template "AGENT" "NAME" { }`, "what several resources have in common: resource \"@NAME\""},
	{`clone, master "NAME" { }`, "resources that run on several nodes"},
	{`location, colocation, order, spread "NAME" { }`, "constraints"},
	{`bundle, ticket "NAME" { }`, "what Pacemaker's clusters have, and this version refuses: containers as one resource, and permissions between sites"},
	{`job "NAME" { }`, "a command that runs on a schedule, after other jobs or on request; see crm job"},
	{`tag "NAME" { }`, "a name for several objects"},
	{`alert "script|mail|webhook|otlp" "NAME" { }`, "who is told of what happens"},
	{`acl_role, acl_user, acl_group "NAME" { }`, "who may do what, with enable-acl = true; see crm access"},
	{`file "PATH" { }`, "a file that the nodes keep, from its content or a source; see crm file"},
	{`attachment "SOURCE" { }`, "the content of a source, which crm apply appends to the document"},
	{`secret "NAME" { }`, "a secret that the cluster makes up; see crm secret"},
	{`fleet { }`, "who may run commands on the nodes; see crm run"},
	{`coordination { }`, "the store for applications: where it listens for etcd's and ZooKeeper's clients, its quotas, and who may use which keys"},
	{`variable "NAME" { }, locals { }`, "values that have a name: var.NAME, local.NAME"},
}

const languageIntro = `The configuration is a set of documents in HCL: blocks with arguments. 'crm apply FILE' puts each file in place of the document of its name, 'crm plan FILE' shows first what would happen, 'crm ra info AGENT' lists an agent's parameters.`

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

const languageRest = `secret("NAME") stands for the content of /var/lib/holdfast/secrets/NAME on each node, or of a systemd credential of that name; the value itself is in no document, plan or log. for_each repeats a block, and functions such as format, join and merge compute values.`

const languageWith = `with = [web] keeps a resource on the node of web, and takes web along to another node where the resource has failed. With meta { critical = false } in the resource, web stays, and the resource waits.`

const outputText = `Results are on standard output. With -o json they are one value, and lists are never null. Errors and remarks are on standard error: as text, or with -o json as one JSON object a line, {"error": TEXT, "exit-code": NUMBER, "code": CODE, "findings": [...], "diagnostics": [...]} and {"note": TEXT, "code": CODE}. 'crm explain CODE' says what a code means.`

func manLanguage(b *strings.Builder) {
	b.WriteString(".SH CONFIGURATION\n" + roff(languageIntro) + "\n")
	b.WriteString(".PP\n.RS\n.nf\n" + roff(languageExample) + "\n.fi\n.RE\n")
	for _, block := range blocks {
		b.WriteString(".TP\n\\fB" + roff(block[0]) + "\\fR\n" + roff(block[1]) + "\n")
	}
	b.WriteString(".PP\n" + roff(languageRest) + "\n")
	b.WriteString(".PP\n" + roff(languageWith) + "\n")
}
