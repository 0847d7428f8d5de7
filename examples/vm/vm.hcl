# A libvirt guest on shared storage. It migrates live when its node is put into standby, and
# restarts on another node after its node has been fenced.
#
# Use this file together with one that describes the nodes and their fencing.
#
# Prepare every node:
#
#   1. install libvirt, QEMU and resource-agents
#   2. provide the guest's disks and its bridge under the same names; give the disks error_policy='stop'
#   3. copy the domain's XML file, and remove libvirt's own definition: virsh undefine NAME
#   4. let root reach the other nodes without a prompt: virsh -c qemu+ssh://NODE/system list
#   5. allow TCP ports 49152 to 49215 between the nodes

variable "config" { default = "/etc/guests/guest.xml" } # the domain's XML file, outside /etc/libvirt
variable "transport" { default = "ssh" }                # how libvirt reaches other nodes: ssh or tls
variable "ip" { default = "192.0.2.130" }               # the guest's address
variable "port" { default = 22 }                        # a port on which the guest serves

# Running resources stay on their nodes. A default of your own takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "ocf:heartbeat:VirtualDomain" "guest" {
  config              = var.config
  hypervisor          = "qemu:///system"
  migration_transport = var.transport
  meta { allow-migrate = true }

  op "start" { timeout = "90s" }
  op "stop" { timeout = "90s" }        # the agent powers the guest off 5 s before this expires
  op "migrate_to" { timeout = "240s" } # must be enough to copy the guest's memory
  op "migrate_from" { timeout = "60s" }
  op "monitor" {
    interval = "10s"
    timeout  = "30s"
  }
  # A paused or frozen guest counts as running. A failure is reported, and moves nothing.
  check "tcp" {
    address   = var.ip
    port      = var.port
    interval  = "4s"
    from-peer = true
  }
}
