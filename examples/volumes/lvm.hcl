# A volume group on a shared disk, with a file system in it.
#
# The volume group belongs to one node at a time: LVM writes that node's name on it, and the
# other nodes do not activate it.
#
# Apply this file together with one that describes the nodes and their fencing.
#
# Prepare every node:
#
#   1. install lvm2 and resource-agents; mkdir /srv/data
#   2. /etc/lvm/lvm.conf: in the section global, system_id_source = "uname"
#   3. once, on one node, which becomes the volume group's first owner:
#        vgcreate vg_data /dev/disk/by-id/DISK
#        lvcreate --name data --extents 100%FREE vg_data
#        mkfs.xfs /dev/vg_data/data
#        vgchange --setautoactivation n vg_data
#        vgchange --activate n vg_data
#   4. on the other nodes, if LVM uses a devices file (RHEL 9): lvmdevices --adddev /dev/disk/by-id/DISK

variable "vg" { default = "vg_data" }
variable "lv" { default = "data" }

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "data" {
  resource "ocf:heartbeat:LVM-activate" "data_vg" {
    vgname         = var.vg
    vg_access_mode = "system_id"
    op "start" { timeout = "90s" }
    op "stop" {
      timeout = "90s"
      on-fail = "fence"
    }
    op "monitor" {
      interval = "30s"
      timeout  = "90s"
    }
  }

  resource "filesystem" "data_fs" {
    device    = "/dev/${var.vg}/${var.lv}"
    directory = "/srv/data"
    fstype    = "xfs"
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "60s"
      on-fail = "fence"
    }
    op "monitor" {
      interval = "5s"
      timeout  = "40s"
    }
  }

  # Add the resources that use the data here: a server, and then its address.
}
