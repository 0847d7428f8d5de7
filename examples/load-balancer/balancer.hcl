# A service address whose connections are spread over web servers. A server that fails its check
# gets no more of them; when the director's node is lost, another one takes over.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on every node:
#
#   1. sysctl -w net.ipv4.ip_forward=1, and the same line in a file in /etc/sysctl.d
#   2. a firewall must forward to the servers: ct status dnat accept

variable "address" { default = "192.0.2.110/24" } # where clients connect
variable "first" { default = "192.0.2.21:8080" }  # one server
variable "second" { default = "192.0.2.22:8080" } # another one

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "front" {
  meta { resource-stickiness = 100 } # a move resets the connections, so stay where you are

  resource "virtual_server" "front_lb" {
    listen = "tcp:80"

    server "app1" { address = var.first }
    server "app2" { address = var.second }

    check "http" {
      path     = "/"
      interval = "2s"
    }
    op "monitor" { interval = "10s" }
  }

  # Last, so that no client is refused by a node that does not balance yet.
  resource "vip" "front_ip" {
    ip = var.address
    op "monitor" { interval = "10s" }
  }
}
