#!/bin/sh
# Brings up a lab for pictures: a replicated database, a balancer, jobs, a lock and some load.
# Usage, as root: scene.sh CRM. 'CRM lab down' ends it. HOLDFAST_LAB names the lab.
set -eu
crm=$(realpath "$1")
here=$(dirname "$(realpath "$0")")
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
on() { host=$1; shift; "$crm" lab exec "$host" -- "$@"; }
data=$(echo /var/lib/postgresql/*/main)

"$crm" lab up --links 2 --disk none
for node in n1 n2 n3; do
	on $node sh -c 'mkdir -p $0 && printf "[Service]\nExecStartPre=sysctl -w net.ipv4.ip_forward=1\n" >$0/forward.conf' /etc/systemd/system/holdfast.service.d
	on $node sysctl -qw net.ipv4.ip_forward=1
	on $node crm fence test $node >/dev/null
done
for node in n1 n3; do on $node sh -c "rm -r $data/*"; done
"$crm" new postgres-replica "$work/db.hcl" --var "data=$data" --var address=10.77.0.102/24 --var read_address=10.77.0.103/24
"$crm" lab apply -y "$work/db.hcl" "$here/shop.hcl"

on n2 runuser -u postgres -- psql -qc "create role shop login password 'shop'" -c "create database shop owner shop"
on client env PGPASSWORD=shop pgbench -qi -h 10.77.0.102 -U shop shop
on client setsid -f sh -c 'while :; do PGPASSWORD=shop timeout 12 pgbench -n -T 10 -R $((10 + $(date +%s) / 10 % 7 * 5)) -h 10.77.0.102 -U shop shop; sleep 0.2; done' </dev/null >/dev/null 2>&1
on n1 systemd-run -q crm lock reindex -- sleep infinity
