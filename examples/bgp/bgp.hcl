# A service on every node, and an IPv4 address that BIRD announces by BGP from a healthy one.
#
# The nodes need not share a network. Each router needs a BGP session with BFD to each node.
# The nodes check the address through the routers, which must not send ICMP redirects.
# This file replaces /etc/bird/bird.conf, and uses the kernel's routing table 7413.
#
# The cluster needs fencing and synchronized clocks. The service must listen on all addresses.
# Prepare all nodes from any one of them:
#
#   crm run --on @all -- apt-get install -y bird2
#   crm run --on @all -- systemctl disable --now bird
#   crm run --on @all -- systemctl disable nginx # or your own unit

variable "address" { default = "198.51.100.1" } # where clients connect; outside the nodes' networks
variable "unit" { default = "nginx.service" }   # the systemd unit that serves them
variable "http_port" { default = "auto" }       # the port to check, or ""; auto is 80 for nginx and Apache
variable "routers" { default = "192.0.2.1" }    # directly connected, separated by spaces
variable "local_as" { default = "65001" }       # the AS number of all nodes
variable "router_as" { default = "65000" }      # the AS number of the routers

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

file "/etc/bird/bird.conf" {
  on      = [bird]
  check   = "bird -p -c ${path}"
  reload  = [bird]
  content = <<EOT
log syslog { info, remote, warning, error, auth, fatal, bug };
router id ${node.address};

protocol device {}

# Reads the route of bgp-announce.service. BIRD changes none of this node's routes.
protocol kernel {
  kernel table 7413;
  learn;
  ipv4 { import all; export none; };
}

protocol bfd {
  interface "*" { interval 300 ms; multiplier 3; };
}
%{for i, router in compact(split(" ", var.routers))}
protocol bgp router${i + 1} {
  local as ${var.local_as};
  neighbor ${router} as ${var.router_as};
  direct;
  bfd on;
  graceful restart off; # a router must not keep the route of a dead node
  hold time 9;
  connect delay time 1;
  connect retry time 5;
  error wait time 1, 10;
  ipv4 {
    import none;
    next hop self;
    export filter { bgp_med = krt_metric; accept; };
  };
}
%{endfor~}
EOT
}

# Routers prefer the lowest metric (MED). It falls with the time of the start, so the newest
# holder wins even while a router still has the route of the previous one.
# The loop restores the route if a network manager deletes it.
file "/etc/systemd/system/bgp-announce.service" {
  restart = [routed_announce]
  check   = "! systemd-analyze verify ${path}:new.service 2>&1 | grep 'new.service:[0-9]'"
  content = <<EOT
[Service]
ExecStart=sh -c 'med=$$((4000000000 - $$(date +%%s))); while ip route replace blackhole ${split("/", var.address)[0]}/32 table 7413 metric $$med; do sleep 1; done'
ExecStopPost=ip route flush table 7413
EOT
}

resource "systemd" "bird" {
  unit = "bird.service"

  clone {}
  op "start" { timeout = "100s" }
  op "stop" { timeout = "100s" }
  op "monitor" { interval = "10s" }
}

resource "systemd" "routed_service" {
  unit = var.unit

  clone {}
  op "start" { timeout = "100s" }
  op "stop" { timeout = "100s" }
  op "monitor" { interval = "10s" }
}

group "routed" {
  with  = [routed_service, bird]
  after = [routed_service, bird]

  resource "vip" "routed_ip" {
    ip        = "${split("/", var.address)[0]}/32"
    interface = "lo"
    op "monitor" { interval = "10s" }
    # Another node connects as a client would. A failure is reported, and moves nothing.
    check "http" {
      for_each  = toset(compact([var.http_port != "auto" ? var.http_port : contains(["nginx", "apache2", "httpd"], trimsuffix(var.unit, ".service")) ? "80" : ""]))
      address   = split("/", var.address)[0]
      port      = each.value
      status    = ["200-499"]
      interval  = "4s"
      from-peer = true
    }
  }
  resource "systemd" "routed_announce" {
    unit = "bgp-announce.service"
    op "start" { timeout = "100s" }
    op "stop" { timeout = "200s" }
    op "monitor" { interval = "10s" }
  }
}

# Reports each BGP or BFD session that is down.
resource "track" "bgp_all_sessions" {
  command = "sh -c '! { birdc -r show protocols | grep -w BGP; birdc -r show bfd sessions | sed -n \"/^[0-9]/s/^/BFD /p\"; } | grep -vwE \"Established|Up\"'"
  fall    = 2
  clone {}
  op "monitor" { interval = "10s" }
}

# The address leaves a node that has no session at all, if another node has one.
resource "track" "bgp_any_session" {
  command = "sh -c 'birdc -r show protocols | grep -q Established || { echo no BGP session is established; exit 1; }'"
  fall    = 2
  tests   = "bird"
  clone {}
  op "monitor" { interval = "10s" }
}

location "routed_needs_session" {
  resource = routed
  rule {
    when  = node.attr.bgp_any_session == "passes"
    score = 10000
  }
}
