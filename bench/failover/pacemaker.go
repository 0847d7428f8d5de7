package main

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"text/template"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// pacemaker runs the agent pgsqlms (PAF) as its quick start for Debian says. The other agent that
// Debian has, pgsql, does not start a replicated database on Debian 12: it gives up a promotion
// score with "crm_attribute -p -v -INFINITY", which Pacemaker 2.1.5 takes for "-N FINITY".
type pacemaker struct {
	token int // Corosync's timeout in milliseconds
}

const corosyncConf = `totem {
	version: 2
	cluster_name: bench
	transport: knet
	crypto_cipher: none
	crypto_hash: none
	token: {{.Token}}
}
logging {
	to_syslog: yes
}
quorum {
	provider: corosync_votequorum
}
nodelist {
{{range $i, $a := .Addresses}}	node {
		ring0_addr: {{$a}}
		name: n{{inc $i}}
		nodeid: {{inc $i}}
	}
{{end}}}
`

// cib is what the quick start has. The threshold is for a machine that does other
// things, too: above it Pacemaker does less at a time. The last option is about the first start alone.
const cib = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="options">
 <nvpair id="o1" name="stonith-enabled" value="true"/>
 <nvpair id="o2" name="load-threshold" value="10000%"/>
 <nvpair id="o3" name="dc-deadtime" value="2s"/>
</cluster_property_set></crm_config>
<nodes/>
<resources>
 <primitive id="power" class="stonith" type="fence_hosts"><instance_attributes id="power-p">
  <nvpair id="power-1" name="socket" value="{{.Socket}}"/>
  <nvpair id="power-2" name="pcmk_host_list" value="n1 n2 n3"/>
 </instance_attributes></primitive>
 <clone id="db-clone">
  <meta_attributes id="clone-m">
   <nvpair id="clone-1" name="promotable" value="true"/>
   <nvpair id="clone-2" name="notify" value="true"/>
  </meta_attributes>
  <primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
   <instance_attributes id="db-p">
    <nvpair id="db-1" name="bindir" value="/usr/lib/postgresql/{{.Version}}/bin"/>
    <nvpair id="db-2" name="pgdata" value="/etc/postgresql/{{.Version}}/main"/>
    <nvpair id="db-3" name="datadir" value="/var/lib/postgresql/{{.Version}}/main"/>
   </instance_attributes>
   <operations>
    <op id="db-o1" name="start" interval="0" timeout="60s"/>
    <op id="db-o2" name="stop" interval="0" timeout="60s"/>
    <op id="db-o3" name="promote" interval="0" timeout="30s"/>
    <op id="db-o4" name="demote" interval="0" timeout="120s"/>
    <op id="db-o5" name="monitor" interval="16s" timeout="10s" role="Unpromoted"/>
    <op id="db-o6" name="monitor" interval="15s" timeout="10s" role="Promoted"/>
    <op id="db-o7" name="notify" interval="0" timeout="60s"/>
   </operations>
  </primitive>
 </clone>
 <primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2">
  <instance_attributes id="address-p">
   <nvpair id="address-1" name="ip" value="{{.Address}}"/>
   <nvpair id="address-2" name="cidr_netmask" value="24"/>
  </instance_attributes>
  <operations><op id="address-o1" name="monitor" interval="10s" timeout="20s"/></operations>
 </primitive>
</resources>
<constraints>
 <rsc_colocation id="address-with-primary" rsc="address" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
 <rsc_order id="promote-first" first="db-clone" first-action="promote" then="address" then-action="start" symmetrical="false"/>
 <rsc_order id="demote-first" first="db-clone" first-action="demote" then="address" then-action="stop" symmetrical="false"/>
</constraints>
<rsc_defaults><meta_attributes id="defaults">
 <nvpair id="default-1" name="resource-stickiness" value="100"/>
</meta_attributes></rsc_defaults>
</configuration><status/></cib>`

// fill fills in a template.
func (p pacemaker) fill(text string, b *bed) ([]byte, error) {
	t, err := template.New("").Funcs(template.FuncMap{"inc": func(i int) int { return i + 1 }}).Parse(text)
	if err != nil {
		return nil, err
	}
	addresses := lists.Map(b.lab.Hosts(), func(host string) string { return b.lab.Address(host, 0).String() })
	var out bytes.Buffer
	err = t.Execute(&out, map[string]any{
		"Token": p.token, "Addresses": addresses, "Version": b.version, "Address": serviceAddress, "Socket": hosts.FenceSocket,
	})
	return out.Bytes(), err
}

// pafConf is what the quick start has in each host's configuration, and what makes synchronous
// replication good with this agent, which leaves that to the user: any one replica has to confirm,
// and replicas soon notice that the primary's address is elsewhere. With PostgreSQL's own timeouts
// commits wait for that for up to half a minute more.
const pafConf = `set -e
cat >>/etc/postgresql/$1/main/postgresql.conf <<END
primary_conninfo = 'host=$2 user=replicator password=secret application_name=$(hostname) connect_timeout=2 tcp_user_timeout=2000'
synchronous_standby_names = 'ANY 1 (n1, n2, n3)'
wal_receiver_status_interval = 1s
wal_retrieve_retry_interval = 500ms
END
sed -i "1i host replication replicator $2/32 reject\nhost replication replicator $(hostname) reject" /etc/postgresql/$1/main/pg_hba.conf`

// seed makes the database on the first host a primary's, and on the others a replica's: the
// agent takes them as it finds them.
const seed = `set -e
data=/var/lib/postgresql/$1/main
cd /
if [ "$(hostname)" = n1 ]; then
	pg_ctlcluster $1 main start
else
	su postgres -c "pg_basebackup -c fast -X stream -D $data -d 'host=n1 user=replicator password=secret' && touch $data/standby.signal"
fi`

// boot starts Pacemaker on a host.
const boot = `set -e
cd /
[ "$(hostname)" != n1 ] || pg_ctlcluster $1 main stop
echo "d /run/postgresql/$1-main.pg_stat_tmp 0700 postgres postgres - -" >/etc/tmpfiles.d/bench.conf
systemd-tmpfiles --create /etc/tmpfiles.d/bench.conf
chown hacluster:haclient /var/lib/pacemaker/cib/cib.xml
systemctl start --no-block corosync pacemaker`

func (p pacemaker) start(ctx context.Context, b *bed) error {
	network, err := p.fill(corosyncConf, b)
	if err != nil {
		return err
	}
	resources, err := p.fill(cib, b)
	if err != nil {
		return err
	}
	for _, host := range b.lab.Hosts() {
		if err := b.lab.Install(host,
			hosts.File{Path: "/etc/corosync/corosync.conf", Data: network},
			hosts.File{Path: "/var/lib/pacemaker/cib/cib.xml", Mode: 0o600, Data: resources},
		); err != nil {
			return err
		}
	}
	for _, script := range []string{pafConf, seed, boot} {
		if err := b.everywhere(ctx, script, b.version, serviceAddress); err != nil {
			return err
		}
	}
	return nil
}

func (pacemaker) where() []string { return []string{serviceAddress} }

// promotable are the attributes by which the agent says that a node may have the primary. Its
// monitors give them to replicas.
var promotable = regexp.MustCompile(`master-db\s*: [1-9]`)

func (pacemaker) ready(ctx context.Context, b *bed) error {
	out, err := b.run(ctx, "n1", `crmadmin -S $(crmadmin -D 2>&1 | sed -n 's/.*: \(n[0-9]\).*/\1/p'); crm_mon -1A`)
	if err != nil {
		return err
	}
	if !strings.Contains(out, "S_IDLE") || len(promotable.FindAllString(out, -1)) < 3 {
		return fmt.Errorf("crm_mon output:\n%s", out)
	}
	return nil
}

// move bans the primary from its node until it is elsewhere.
func (pacemaker) move(ctx context.Context, b *bed, primary string) error {
	_, err := b.run(ctx, primary, "crm_resource --ban --resource db-clone --promoted --node $1 && crm_resource --wait; crm_resource --clear --resource db-clone", primary)
	return err
}
