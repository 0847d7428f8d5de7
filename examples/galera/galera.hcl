# MariaDB with Galera: every node has all data and takes writes, without shared storage.
#
# The address runs on a synchronized node. A lost node rejoins automatically. If all nodes were
# lost, the one with the highest sequence number starts first. With only two nodes, the
# survivor stops unless an arbitrator (garbd) runs on a third machine.
#
# Apply this file together with one that describes the nodes and their fencing.
# For a second database in one cluster, use 'crm new … --name NAME', with its own port, socket and configuration.
#
# Install the same version of MariaDB and Galera on every node, and then:
#
#   1. systemctl disable --now mariadb; mkdir -p /var/log/mysql; chown mysql:adm /var/log/mysql
#   2. add the nodes' names and addresses to /etc/hosts
#   3. /etc/mysql/mariadb.conf.d/70-galera.cnf:
#        [mariadb]
#        bind-address             = 0.0.0.0
#        binlog_format            = ROW
#        innodb_autoinc_lock_mode = 2
#        wsrep_on                 = ON
#        wsrep_provider           = /usr/lib/galera/libgalera_smm.so
#        wsrep_cluster_name       = shop
#        wsrep_cluster_address    = gcomm://n1,n2,n3
#        wsrep_sst_method         = mariabackup
#        wsrep_sst_auth           = mysql:
#   4. once, on the node with the data to keep: galera_new_cluster; systemctl stop mariadb
#      The other nodes receive a copy, which overwrites their data directories.

variable "members" { default = "n1,n2,n3" }       # the nodes that have the database
variable "address" { default = "192.0.2.102/24" } # where clients read and write
variable "copying" { default = "2h" }             # the maximum time for a full copy of the data

# These must match the server's configuration.
variable "port" { default = "3306" }
variable "socket" { default = "/run/mysqld/mysqld.sock" }
variable "config" { default = "/etc/mysql/my.cnf" }
variable "data" { default = "/var/lib/mysql" }

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "ocf:heartbeat:galera" "db" {
  wsrep_cluster_address = "gcomm://${var.members}"
  config                = var.config
  datadir               = var.data
  socket                = var.socket
  client_binary         = "mariadb -S ${var.socket}" # the agent would ask the server at the default socket
  log                   = "/var/log/mysql/db.log"
  pid                   = "${var.socket}.pid"

  promotable {
    promoted-max = 3
    ordered      = true # if two nodes join concurrently, one may get an incomplete transfer from the other
  }
  op "start" { timeout = "300s" } # includes crash recovery
  op "stop" { timeout = "120s" }
  op "promote" { timeout = var.copying }
  op "demote" { timeout = "300s" }
  op "monitor" {
    interval = "10s"
    timeout  = "60s"
  }
  op "monitor" {
    interval = "9s"
    timeout  = "60s"
    role     = "Promoted"
  }
}

# Detects within a second which nodes accept writes: state 4 is "synced", and state 2 is a
# donor that is sending a copy to another node. A server has ten seconds to respond.
resource "process" "db_watch" {
  command = <<-END
    sh -c '
      tell() { /run/holdfast/bin/attrd_updater -n db-serves -U $1 && told=$1; }
      trap "tell no; exit" TERM
      while :; do
        case $(timeout 10 mariadb -S ${var.socket} -NBe "SHOW STATUS LIKE \"wsrep_local_state\"" 2>/dev/null | cut -f 2) in
          2 | 4) serves=yes ;;
          *) serves=no ;;
        esac
        [ "$serves" = "$told" ] || tell $serves
        sleep 1
      done'
  END
  clone {}
  op "monitor" { interval = "10s" }
}

# A server that is waiting for a full copy hangs if the last node with the data is lost, which blocks
# that node's restart. This kills the server once no node has served for 30 s. Only a server
# with an incomplete copy (socat is still receiving) is killed, so no commit is lost.
resource "process" "db_joiner" {
  command = <<-END
    sh -c '
      while sleep 5; do
        copy=$(pgrep -o -u mysql -f "wsrep_sst_mariabackup.*--role.joiner") &&
          session=$(ps -o sid= -p $copy) && pgrep -u mysql -s $session -x socat >/dev/null &&
          all=$(/run/holdfast/bin/attrd_updater -Q -A -n db-serves) &&
          ! echo "$all" | grep -q "value=.yes" || { waited=0; continue; }
        [ $((waited += 5)) -gt 30 ] || continue
        echo "no node can give this one a copy: its server is ended"
        pkill -KILL -u mysql -s $session
      done'
  END
  clone {}
  op "monitor" { interval = "10s" }
}

resource "vip" "db_ip" {
  ip = var.address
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
location "db_ip_where_served" {
  resource = db_ip
  rule {
    when  = node.attr.db-serves != "yes"
    score = "-INFINITY"
  }
}
