# A shared file system, an address and a systemd unit: "crm lab up --vm lab-vm/stack.hcl".
#
# The unit reports each record that it has synced, and "crm lab records" shows whether
# one was lost. The lab provides the disk, the mount point, the unit and the fence device.

# Running resources stay on their nodes. A default of your own takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

defaults "op" { timeout = "100s" }

group "stack" {
  prefers = { n1 = 10 }

  resource "filesystem" "data" {
    device    = "/dev/shared"
    directory = "/srv/data"
    fstype    = "ext4"
    op "monitor" { interval = "20s" }
  }
  resource "vip" "address" {
    ip = "10.77.0.100/24"
    op "monitor" { interval = "10s" }
  }
  resource "systemd" "writer" {
    unit = "lab-writer@data.service"
    op "monitor" { interval = "10s" }
  }
}
