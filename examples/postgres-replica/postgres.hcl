# PostgreSQL with a primary, and a replica on each other node, without shared storage.
#
# When the primary's node is lost, a replica that has every confirmed commit
# takes over, and the address follows it. The former primary returns as a replica.
#
# Apply this file together with one that describes the nodes and their fencing.
# For a second database in one cluster, use 'crm new … --name NAME', with its own data and port.
#
# Run these commands from the node that has the data (here n1), with the same version on every node:
#
#   crm run --on @all -- apt-get install -y postgresql
#   crm run --on @all -- systemctl disable --now postgresql
#   crm run --on '@all!n1' 'rm -r /var/lib/postgresql/15/main/*'
#
# The last command DELETES the database that the package created on the other nodes. They then copy n1's.
# This document replaces pg_hba.conf. If you have rules of your own, add them below first.

variable "data" { default = "/var/lib/postgresql/15/main" } # the data directory
variable "port" { default = "" }                            # if it is not 5432
variable "address" { default = "192.0.2.102/24" }           # where clients write
variable "read_address" { default = "192.0.2.103/24" }      # where clients read
variable "repository" { default = "" }                      # a directory on all nodes for pgBackRest's backups

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

# The cluster generates this password, and the first primary creates the role "replicator" with it.
secret "replicator" {}

# Debian's location for the server configuration. If yours is in the data directory, as on Red Hat, delete the
# file blocks and edit the configuration on the first primary. Replicas copy it.
locals {
  db_settings = "/etc/postgresql/${trimprefix(var.data, "/var/lib/postgresql/")}"
  db_check    = "ls ${local.db_settings}/postgresql.conf && /usr/lib/postgresql/${split("/", local.db_settings)[3]}/bin/postgres -C port -D / -c config_file="
  db_reload   = "pkill -HUP -u postgres -f 'postgres .*-D ${var.data}( |$)' || true"
}

file "db_listen" {
  path    = "${local.db_settings}/conf.d/holdfast.conf"
  restart = [db]
  check   = "${local.db_check}${path}"
  content = "listen_addresses = '*'\n"
}

# Your settings, the same on all nodes. If one needs a restart, run 'crm resource restart db --rolling' afterwards.
file "db_tuning" {
  path    = "${local.db_settings}/conf.d/settings.conf"
  on      = [db]
  check   = "${local.db_check}${path}"
  then    = local.db_reload
  content = <<-EOT
    # work_mem = 16MB
  EOT
}

file "db_hba" {
  path    = "${local.db_settings}/pg_hba.conf"
  on      = [db]
  check   = "! grep -Ev '^\\s*(#|$|include|(local|host[a-z]*)\\s.*\\s(trust|reject|scram-sha-256|md5|password|gss|ident|peer|pam|ldap|radius|cert)(\\s|$))' ${path}"
  mode    = "0640"
  owner   = "postgres"
  then    = local.db_reload
  content = <<-EOT
    # The cluster keeps this file. The first rule is for its own login.
    local all         postgres                peer
    local all         all                     peer
    local replication all                     peer
    host  all         all        127.0.0.1/32 scram-sha-256
    host  all         all        ::1/128      scram-sha-256
    host  replication all        127.0.0.1/32 scram-sha-256
    host  replication all        ::1/128      scram-sha-256
    host  all         all        samenet      scram-sha-256
    host  replication replicator samenet      scram-sha-256
  EOT
}

resource "postgres" "db" {
  data                  = var.data
  port                  = var.port == "" ? null : var.port
  replication           = "sync" # a confirmed commit is on the next primary
  replication-password  = secret("replicator")
  make-replication-user = true
  return                = "copy" # a former primary is rewound, or replaced by a copy
  pgbackrest-stanza     = var.repository == "" ? null : "db"

  promotable {}
  op "start" { timeout = "300s" } # includes crash recovery
  op "stop" { timeout = "120s" }
  op "promote" { timeout = "120s" }
  op "demote" { timeout = "120s" }
  op "monitor" {
    interval = "10s"
    timeout  = "20s"
  }
  op "monitor" {
    interval = "9s"
    timeout  = "20s"
    role     = "Promoted"
  }
}

resource "vip" "db_ip" {
  ip    = var.address
  with  = [db.Promoted]
  after = [db.promote]
  op "monitor" { interval = "10s" }
  # Another node connects as a client would. A failure is reported, and moves nothing.
  check "postgres" {
    address   = split("/", var.address)[0]
    port      = var.port == "" ? 5432 : var.port
    interval  = "4s"
    from-peer = true
  }
}

# The read address runs on a replica, or on the primary if no replica is available.
resource "vip" "db_read_ip" {
  ip    = var.read_address
  after = [db]
  op "monitor" { interval = "10s" }
  meta { resource-stickiness = 100 } # a move cuts the readers' connections
}
colocation "db_reads_beside_a_server" {
  resource  = db_read_ip
  with      = db
  score     = "INFINITY"
  influence = false # otherwise the readers' replica would be preferred for promotion
}
# A colocation against db_ip would let the readers decide which node is promoted.
location "db_reads_on_a_replica" {
  resource = db_read_ip
  rule {
    when  = node.attr.master-db != "2000" # a primary's promotion score
    score = 2000
  }
}
# Avoid nodes that are still copying data. The agent reports which nodes are readable.
location "db_reads_where_served" {
  resource = db_read_ip
  rule {
    when  = node.attr.db-serves != "yes"
    score = "-INFINITY"
  }
}
# Also avoid replicas that are not replicating from the primary.
location "db_reads_where_current" {
  resource = db_read_ip
  rule {
    when  = node.attr.db-detached == "yes"
    score = -10000
  }
}
