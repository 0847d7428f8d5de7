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
variable "stop_timeout" { default = 60 }                        # seconds between its stop signal and SIGKILL
variable "cgroups" { default = "split" }                        # "disabled" if the nodes are containers themselves

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

# 'podman stop' sends the image's stop signal to the container's first process only.
# After a change to this unit, run: crm resource restart app_container
file "/etc/systemd/system/app-container.service" {
  on      = [app_container]
  content = <<-EOT
    [Unit]
    Description=Container app

    [Service]
    Type=notify
    NotifyAccess=all
    Delegate=yes
    KillMode=mixed
    TimeoutStartSec=90
    TimeoutStopSec=${var.stop_timeout + 15}
    ExecStart=podman run --name app --detach --sdnotify=conmon --cgroups=${var.cgroups} --rm --replace --pull=never --init --network=host --stop-timeout=${var.stop_timeout} ${var.image}
    ExecStop=podman stop --ignore app
  EOT
}

group "app" {
  resource "systemd" "app_container" {
    unit = "app-container.service"
    check "tcp" { port = var.port }
    op "start" { timeout = "100s" }
    op "stop" { timeout = "${2 * var.stop_timeout + 40}s" } # TimeoutStopSec applies to ExecStop, and again afterwards
    op "monitor" { interval = "10s" }
  }

  # Last, so that nobody is sent to a server that is not there yet.
  resource "vip" "app_ip" {
    ip = var.address
    op "monitor" { interval = "10s" }
  }
}
