# Two MariaDB servers that replicate from each other, and an address that is on one of them.
#
# If the node with the address is lost, the address moves to the other server, which is already running.
# One primary with replicas (mariadb-replica) gives stronger guarantees and needs less maintenance.
#
# Apply this file together with one that describes the nodes and their fencing.
# For a second database in one cluster, use 'crm new … --name NAME', with its own port, socket and unit.
#
# Prepare both nodes, starting from identical data:
#
#   1. systemctl disable --now mariadb
#   2. in the server's configuration         on the first node      on the second
#        bind-address                        0.0.0.0                0.0.0.0
#        log-bin                             binlog                 binlog
#        server-id                           1                      2
#        gtid-domain-id                      1                      2
#        auto-increment-offset               1                      2
#        auto-increment-increment            2                      2
#        sync-binlog                         1                      1
#        rpl-semi-sync-master-enabled        ON                     ON
#        rpl-semi-sync-master-wait-point     AFTER_SYNC             AFTER_SYNC
#        rpl-semi-sync-master-timeout        1000                   1000
#        rpl-semi-sync-slave-enabled         ON                     ON
#        slave-net-timeout                   4                      4
#   3. on both nodes, start MariaDB temporarily and run:
#        SET sql_log_bin = 0;
#        CREATE USER replicator@'%' IDENTIFIED BY '…';
#        GRANT REPLICATION SLAVE ON *.* TO replicator@'%';
#        CHANGE MASTER TO MASTER_HOST='the other node', MASTER_USER='replicator', MASTER_PASSWORD='…',
#          MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos;

variable "first" { default = "n1" }
variable "second" { default = "n2" }
variable "address" { default = "192.0.2.106/24" }

# These must match the server's configuration.
variable "port" { default = "3306" }
variable "socket" { default = "/run/mysqld/mysqld.sock" }
variable "unit" { default = "mariadb.service" }

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "systemd" "db" {
  unit = var.unit
  clone {
    interleave = true
  }
  op "start" { timeout = "910s" } # as long as the unit itself allows
  op "stop" { timeout = "910s" }
  op "monitor" { interval = "10s" }
}
location "db_only_where_its_data_is" {
  resource = db
  rule {
    when  = node.name != var.first && node.name != var.second
    score = "-INFINITY"
  }
}

# The address does not move back, because the two servers may differ in their latest writes.
resource "vip" "db_ip" {
  ip    = var.address
  with  = [db]
  after = [db]
  meta { resource-stickiness = 1000 }
  op "monitor" { interval = "10s" }
  # Another node connects as a client would. A failure is reported, and moves nothing.
  check "mysql" {
    address   = split("/", var.address)[0]
    port      = var.port
    interval  = "4s"
    from-peer = true
  }
  # A login does not show that clients can write. The trial transaction leaves no row behind.
  check "exec" {
    command  = <<-END
      sh -c '
        data=$(mariadb -S ${var.socket} -NBe "SELECT @@datadir FROM information_schema.processlist HAVING COUNT(*) <= @@max_connections") || exit
        [ "$data" ] || { echo all connections are in use; exit 1; }
        [ $(df -m --output=avail "$data" | tail -n 1) -gt 24 ] || { echo the disk is full; exit 1; }
        mariadb -S ${var.socket} mysql -e "SET lock_wait_timeout = 1; BEGIN;
          INSERT INTO innodb_table_stats VALUES (\"mysql\", \"holdfast_trial\", NOW(), 0, 0, 0);
          DELETE FROM innodb_table_stats WHERE table_name = \"holdfast_trial\"; COMMIT"'
    END
    interval = "4s"
    on-fail  = "ignore"
  }
}
