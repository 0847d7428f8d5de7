# A podman container with an address. It runs on one node, and starts anew on another if that is lost.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on every node:
#
#   1. install podman
#   2. fetch the image, so that a failover needs no registry: podman pull IMAGE

variable "image" { default = "docker.io/library/nginx:stable" } # it has to be on every node
variable "address" { default = "192.0.2.120/24" }               # where clients connect
variable "port" { default = 80 }                                # on which the container listens

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "app" {
  # podman stays in the foreground, so the cluster learns at once when the container ends.
  # --replace removes what a crash has left behind, and --init passes the signal of a stop on.
  resource "process" "app_container" {
    command = "podman run --rm --replace --pull=never --init --name app --network=host ${var.image}"
    ready   = "tcp:127.0.0.1:${var.port}"
    op "start" { timeout = "60s" }
    op "stop" { timeout = "60s" }
    op "monitor" { interval = "10s" }
  }

  # Last, so that nobody is sent to a server that is not there yet.
  resource "vip" "app_ip" {
    ip = var.address
    op "monitor" { interval = "10s" }
  }
}
