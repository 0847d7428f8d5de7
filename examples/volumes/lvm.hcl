# A volume group on a shared disk, with a file system in it.
#
# The volume group belongs to one node at a time: LVM writes that node's name on it, and the
# others leave it alone.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on every node:
#
#   1. the packages lvm2 and resource-agents; mkdir /srv/data
#   2. /etc/lvm/lvm.conf: in the section global, system_id_source = "uname"
#   3. once, on one node, which gives the volume group its name:
#        vgcreate vg_data /dev/disk/by-id/DISK
#        lvcreate --name data --extents 100%FREE vg_data
#        mkfs.xfs /dev/vg_data/data
#        vgchange --setautoactivation n vg_data
#        vgchange --activate n vg_data

variable "vg" { default = "vg_data" }
variable "lv" { default = "data" }

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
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
      interval = "20s"
      timeout  = "40s"
    }
  }

  # What uses the data comes here: a server, and then its address.
}
