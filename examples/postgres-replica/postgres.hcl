# PostgreSQL with a primary, and a replica on each other node, without shared storage.
#
# When the primary's node is lost, a replica that has every confirmed commit
# takes over, and the address with it. The former primary comes back as a replica.
#
# Stands beside the description of the nodes and their fencing.
# A second database in one cluster needs names of its own: 'crm new … --name NAME'.
#
# To be prepared, with the same version of PostgreSQL on every node:
#
#   1. systemctl disable --now postgresql
#   2. in postgresql.conf      listen_addresses = '*'
#      in pg_hba.conf          host all         replicator samenet scram-sha-256
#                              host replication replicator samenet scram-sha-256
#      and keep, as first rule local all postgres peer
#   3. where the data is that counts, while PostgreSQL runs there for a moment
#                              SET password_encryption = 'scram-sha-256';
#                              CREATE ROLE replicator SUPERUSER LOGIN REPLICATION PASSWORD '…';
#   4. on the other nodes, empty the data folder while no server runs: they make a copy
#      by themselves. Debian's package has put a new database there
#   5. the password into /var/lib/holdfast/secrets/replicator on every node

variable "data" { default = "/var/lib/postgresql/15/main" } # the data folder
variable "address" { default = "192.0.2.102/24" }           # where clients write
variable "read_address" { default = "192.0.2.103/24" }      # where clients read

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "postgres" "db" {
  data                 = var.data
  replication          = "sync" # a confirmed commit is on the next primary
  replication-password = secret("replicator")
  return               = "copy" # a former primary is rewound, or copied anew

  promotable {}
  op "start" { timeout = "300s" } # recovery after a crash has to fit in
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
}

# Beside a replica, or beside the primary when there is no other.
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
  influence = false # or the readers' replica would be preferred for promotion
}
# A colocation against db_ip would let the readers decide which node is promoted.
location "db_reads_on_a_replica" {
  resource = db_read_ip
  rule {
    when  = node.attr.master-db != "2000" # a primary's promotion score
    score = 2000
  }
}
# Not where the data is still being copied: the agent says where clients can read.
location "db_reads_where_served" {
  resource = db_read_ip
  rule {
    when  = node.attr.db-serves != "yes"
    score = "-INFINITY"
  }
}
# Nor on a replica that does not follow the primary.
location "db_reads_where_current" {
  resource = db_read_ip
  rule {
    when  = node.attr.db-detached == "yes"
    score = -10000
  }
}
