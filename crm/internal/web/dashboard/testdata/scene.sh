#!/bin/sh
# Sets up the lab that the pictures show: a replicated database under load, a balancer, jobs and a lock.
# A service on n2 then fills that node's memory, and the node dies. After the setup, this takes about SECONDS.
# Usage, as root: scene.sh CRM [SECONDS]. 'CRM lab down' stops the lab, which HOLDFAST_LAB names.
set -eu
crm=$(realpath "$1")
tenth=$((${2:-130} / 10))
here=$(dirname "$(realpath "$0")")
data=$(echo /var/lib/postgresql/*/main)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

on() { host=$1; shift; "$crm" lab exec "$host" -- "$@" </dev/null; }
# limit gives a host 2 GiB of its own as soon as it boots, in either version of cgroups. Otherwise each has the
# whole machine's memory.
limit() {
	for _ in $(seq 600); do
		cgroup=hf-$(cat "/run/holdfast-lab/${HOLDFAST_LAB:-lab}/pid" 2>/dev/null)-1-$1 || true
		for file in "/sys/fs/cgroup/memory/$cgroup/memory.limit_in_bytes" "/sys/fs/cgroup/$cgroup/memory.max"; do
			[ -e "$file" ] && echo 2G >"$file" && return
		done
		sleep 0.1
	done
	echo "scene.sh: $1 has no cgroup that limits memory" >&2
	return 1
}

limit n1 && limit n2 && limit n3 &
"$crm" lab up --links 2 --disk none
wait $!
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
on client setsid -f sh -c 'while :; do PGPASSWORD=shop timeout 12 pgbench -n -T 10 -R $((10 + $(date +%s) / 10 % 7 * 5)) -h 10.77.0.102 -U shop shop; sleep 0.2; done' >/dev/null 2>&1
on n1 systemd-run -q crm lock reindex -- sleep infinity
on client setsid -f bash -c 'while sleep 0.2; do sleep $((1 + SECONDS / 8 % 4)) 3<>/dev/tcp/10.77.0.100/80 & done' >/dev/null 2>&1
sleep $((2 * tenth))

# The leak ends near 95 %, short of where the kernel would kill a process.
memory() { on n2 crm metrics | awk '/^holdfast_node_memory_used_bytes.*"n2"/ { printf "%d", $2 / 2^20 }'; }
used=$(memory)
for step in $(seq 10); do
	on n2 sh -c "echo $((150 + (1925 - used) * step / 10)) >/run/leak"
	sleep $((3 * tenth / 10))
done
for _ in $(seq 30); do
	[ "$(memory)" -lt 1870 ] || break
	sleep 2
done
sleep 5
"$crm" lab kill n2
limit n2 # the fence device boots it
sleep $((4 * tenth))
