# PostgreSQL as one instance on shared storage: the data directory, the server,
# and its address. When a node is lost, it is fenced, and the next node mounts
# the disk, replays the log, and serves.
#
# Apply it with a cluster.hcl such as the one in ../web: nodes n1, n2 and n3 with
# fencing. It needs the package resource-agents on every node, the same version
# of PostgreSQL everywhere, and no PostgreSQL unit enabled at boot.
# A second database needs 'crm new … --name NAME', and its own instance, device, directory and port.

variable "version" { default = "15" }
variable "instance" { default = "main" } # the name that pg_createcluster was given
variable "device" { default = "/dev/vg_pg/data" }
variable "directory" { default = "/var/lib/postgresql" } # where the device is mounted
variable "port" { default = "5432" }
variable "address" { default = "192.0.2.102/24" }

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "postgres" {
  prefers = { n1 = 100, n2 = 50 }

  resource "filesystem" "pg_disk" {
    device    = var.device
    directory = var.directory
    fstype    = "xfs"
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "60s"
      on-fail = "fence" # mounting the file system on two nodes would corrupt the database
    }
    op "monitor" {
      interval = "10s"
      timeout  = "40s"
    }
  }

  resource "ocf:heartbeat:pgsql" "pg" {
    pgctl     = "/usr/lib/postgresql/${var.version}/bin/pg_ctl"
    psql      = "/usr/bin/psql"
    pgdata    = "${var.directory}/${var.version}/${var.instance}"
    pgport    = var.port
    config    = "/etc/postgresql/${var.version}/${var.instance}/postgresql.conf"
    socketdir = "/var/run/postgresql" # required if the server's configuration sets it, as Debian's does
    # This timeout must cover crash recovery. Measure how long that takes.
    op "start" { timeout = "300s" }
    op "stop" { timeout = "120s" }
    op "monitor" {
      interval = "10s"
      timeout  = "30s"
    }
  }

  # Alternatively, use the packaged systemd unit instead of the agent. A unit only reports
  # whether the process is running, so add a check that queries the server:
  #
  # resource "systemd" "pg" {
  #   unit = "postgresql@15-main.service"
  #   op "start" { timeout = "300s" }
  #   op "monitor" { interval = "10s" }
  #   check "exec" {
  #     command = "psql -XAtc 'select 1'"
  #     user    = "postgres"
  #     grace   = "300s"
  #   }
  # }

  resource "vip" "pg_ip" {
    ip = var.address
    op "monitor" { interval = "10s" }
    # Another node connects as a client would. A failure is reported, and moves nothing.
    check "postgres" {
      address   = split("/", var.address)[0]
      port      = var.port
      interval  = "4s"
      from-peer = true
    }
    # The server keeps some connections for superusers, so the checks above pass when no client can log in.
    check "exec" {
      command  = <<-END
        psql -p ${var.port} -Xqc "DO 'BEGIN ASSERT (SELECT count(*) FROM pg_stat_activity WHERE backend_type = ''client backend'')
          <= current_setting(''max_connections'')::int - current_setting(''superuser_reserved_connections'')::int,
          ''all connections are in use''; END'"
      END
      user     = "postgres"
      interval = "4s"
      on-fail  = "ignore"
    }
  }

  meta { priority = 10 } # takes precedence if the remaining nodes cannot run all resources
}
