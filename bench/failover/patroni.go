package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// patroni keeps its leader's key in an etcd on the same hosts.
type patroni struct {
	ttl, loop, retry int // seconds
}

const etcdConf = `ETCD_NAME=%[1]s
ETCD_LISTEN_PEER_URLS=http://%[2]s:2380
ETCD_LISTEN_CLIENT_URLS=http://%[2]s:2379,http://127.0.0.1:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://%[2]s:2380
ETCD_ADVERTISE_CLIENT_URLS=http://%[2]s:2379
ETCD_INITIAL_CLUSTER=%[3]s
ETCD_INITIAL_CLUSTER_STATE=new
`

const patroniConf = `scope: bench
name: %[1]s
restapi:
  listen: 0.0.0.0:8008
  connect_address: %[2]s:8008
etcd3:
  hosts: %[3]s
bootstrap:
  dcs: &dcs
    ttl: %[4]d
    loop_wait: %[5]d
    retry_timeout: %[6]d
    synchronous_mode: true
    postgresql:
      use_pg_rewind: true
      use_slots: true
postgresql:
  listen: "*:5432"
  connect_address: %[2]s:5432
  data_dir: /var/lib/postgresql/%[7]s/main
  config_dir: /etc/postgresql/%[7]s/main
  bin_dir: /usr/lib/postgresql/%[7]s/bin
  pgpass: /var/lib/postgresql/bench.pgpass
  remove_data_directory_on_rewind_failure: true
  remove_data_directory_on_diverged_timelines: true
  authentication:
    replication: {username: replicator, password: secret}
    superuser: {username: replicator, password: secret}
  parameters:
    unix_socket_directories: /var/run/postgresql
`

func (p patroni) start(ctx context.Context, b *bed) error {
	var peers, clients []string
	for _, host := range b.lab.Hosts() {
		a := b.lab.Address(host, 0).String()
		peers, clients = append(peers, host+"=http://"+a+":2380"), append(clients, a+":2379")
	}
	for _, host := range b.lab.Hosts() {
		a := b.lab.Address(host, 0).String()
		if err := b.lab.Install(host,
			hosts.File{Path: "/etc/default/etcd", Data: fmt.Appendf(nil, etcdConf, host, a, strings.Join(peers, ","))},
			hosts.File{Path: "/etc/patroni/config.yml", Data: fmt.Appendf(nil, patroniConf, host, a, strings.Join(clients, ","), p.ttl, p.loop, p.retry, b.version)},
		); err != nil {
			return err
		}
		if _, err := b.run(ctx, host, "systemctl enable etcd patroni; systemctl start --no-block etcd"); err != nil {
			return err
		}
	}
	if err := await(ctx, "etcd", time.Minute, func(ctx context.Context) error {
		_, err := b.run(ctx, "n1", "ETCDCTL_API=3 etcdctl endpoint health --endpoints "+strings.Join(clients, ","))
		return err
	}); err != nil {
		return err
	}
	if _, err := b.run(ctx, "n1", "systemctl start patroni"); err != nil {
		return err
	}
	if err := await(ctx, "a leader", time.Minute, func(ctx context.Context) error {
		conn, err := b.connect(ctx, p.where())
		if err == nil {
			err = conn.Close()
		}
		return err
	}); err != nil {
		return err
	}
	return b.everywhere(ctx, "systemctl start patroni")
}

func (patroni) where() []string { return hostAddresses }

func (patroni) ready(ctx context.Context, b *bed) error {
	out, err := b.run(ctx, "n1", "patronictl -c /etc/patroni/config.yml list -f tsv")
	if err != nil {
		return err
	}
	if !strings.Contains(out, "Leader") || !strings.Contains(out, "Sync Standby") || !strings.Contains(out, "\tReplica\t") {
		return errors.New("patronictl output:\n" + out)
	}
	return nil
}

func (patroni) move(ctx context.Context, b *bed, primary string) error {
	_, err := b.run(ctx, primary, "patronictl -c /etc/patroni/config.yml switchover bench --leader $1 --force", primary)
	return err
}
