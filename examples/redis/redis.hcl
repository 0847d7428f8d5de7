# Redis or Valkey with a primary, and a replica on each other node.
#
# If the primary's node or process is lost, a replica takes over, and the address follows it.
# A write that WAIT 1 has confirmed survives the loss of any one node.
#
# The cluster needs fencing. Prepare all nodes from any one of them:
#
#   crm run --on @all -- apt-get install -y redis-server
#   crm run --on @all -- systemctl disable --now redis-server
#
# To keep servers that already replicate, follow "Moving from Sentinel" in the manual instead.
# If one node has data, that node becomes the first primary.
# A second service needs 'crm new … --name NAME', and its own data and port.

variable "config" { default = "/etc/redis/redis.conf" }
variable "data" { default = "/var/lib/redis" }
variable "user" { default = "redis" }
variable "port" { default = "6379" }
variable "address" { default = "192.0.2.104/24" } # where clients connect
variable "sentinel_name" { default = "" }         # for clients that ask Sentinel on port 26379

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

# The clients' password. The cluster generates it in /var/lib/holdfast/secrets/redis, unless
# you have run 'crm secret set redis'.
secret "redis" {}

resource "redis" "redis" {
  config   = var.config
  data     = var.data
  user     = var.user
  port     = var.port
  password = secret("redis")
  settings = <<-EOT
    bind * -::*
    repl-backlog-size 64mb
    repl-timeout 5
  EOT
  # A change of these lines restarts nothing.
  runtime-settings = <<-EOT
    # maxmemory 1gb
  EOT

  sentinel-name = var.sentinel_name == "" ? null : var.sentinel_name

  # New settings restart one server at a time.
  promotable { rolling-update = true }
  op "start" { timeout = "300s" } # includes loading the data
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

resource "vip" "redis_ip" {
  ip    = var.address
  with  = [redis.Promoted]
  after = [redis.promote]
  op "monitor" { interval = "10s" }
  # Another node connects as a client would. A failure is reported, and moves nothing.
  check "tcp" {
    address   = split("/", var.address)[0]
    port      = var.port
    interval  = "4s"
    from-peer = true
  }
}
