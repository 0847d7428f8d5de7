# Redis with a primary, and a replica on each other node.
#
# When the primary's node or process is lost, a replica takes over, and the address with it.
# Redis answers a write before a replica has it: see the manual for what may be lost, and how
# a client asks for more.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on every node:
#
#   1. Where there is data, while Redis still runs: redis-cli config set appendonly yes
#      (written into the file alone, that line makes Redis start without its data)
#   2. systemctl mask --now redis-server
#   3. at the end of /etc/redis/redis.conf, with the same password on all nodes
#                              bind * -::*
#                              requirepass PASSWORD
#                              masterauth PASSWORD
#                              appendonly yes
#                              appendfsync always
#                              min-replicas-to-write 1
#                              min-replicas-max-lag 3
#                              repl-diskless-sync-delay 0
#                              repl-ping-replica-period 1
#                              repl-timeout 10
#      (with two nodes without the lines of min-replicas: the one that is left has no replica)
#   4. in /etc/hosts, the names of all nodes as the cluster has them, and
#                              255.255.255.255 no-such-master
#   5. once, if n1 has data that counts: it is to be the first primary
#                              /run/holdfast/bin/crm_attribute --type crm_config \
#                                --name redis_REPL_INFO -s redis_replication -v n1

variable "config" { default = "/etc/redis/redis.conf" }
variable "address" { default = "192.0.2.104/24" } # where clients write

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "ocf:heartbeat:redis" "redis" {
  config = var.config
  rundir = "/run/redis-cluster" # redis-server.service removes /run/redis when it fails
  # After all nodes were off, the last primary comes first: no other one has as much.
  wait_last_known_master = true

  promotable { notify = true }    # replicas are told whom to follow
  op "start" { timeout = "300s" } # loading the data, and a copy of the primary's, has to fit in
  op "stop" { timeout = "120s" }
  op "promote" { timeout = "120s" }
  op "demote" { timeout = "120s" }
  op "notify" { timeout = "90s" }
  op "monitor" {
    interval = "10s"
    timeout  = "60s"
  }
  op "monitor" {
    interval = "5s"
    timeout  = "60s"
    role     = "Promoted"
  }

  # With min-replicas-to-write a lone primary refuses writes, and its monitor passes. A restart would not help.
  check "exec" {
    role       = "Promoted"
    on-fail    = "ignore"
    interval   = "4s"
    timeout    = "3s"
    fail-after = 3
    command    = <<-END
      sh -c 'export REDISCLI_AUTH="$(sed -n "s/^requirepass  *//p" ${var.config} | tail -1)"
        redis-cli -s /run/redis-cluster/redis.sock info replication | grep -q min_slaves_good_slaves:0 || exit 0
        echo no replica follows, so writes are refused; exit 1'
    END
  }
}

# It comes while a replica takes over, not after: until that is primary, it refuses writes.
resource "vip" "redis_ip" {
  ip   = var.address
  with = [redis.Promoted]
  # The agent keeps a promotion score of 1000 on the first primary. This outweighs it, so that a move lasts.
  meta { resource-stickiness = 10000 }
  op "monitor" { interval = "10s" }
}
# It goes first, so that replicas still get what clients have written.
order "redis_ip_goes_first" {
  first       = redis_ip.stop
  then        = redis.demote
  symmetrical = false
}
