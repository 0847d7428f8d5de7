# A DRBD volume on two nodes, with a file system where it is promoted.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on both nodes:
#
#   1. the package drbd-utils; systemctl disable --now drbd; mkdir /srv/mirror
#   2. /etc/drbd.d/mirror.res, with the nodes' own names, addresses and disks. This is for
#      DRBD 8.4, as in Debian's kernel; see the manual for DRBD 9.
#        resource mirror {
#          protocol C;
#          disk { fencing resource-and-stonith; }
#          handlers {
#            fence-peer "PATH=/run/holdfast/bin:$PATH /usr/lib/drbd/stonith_admin-fence-peer.sh";
#          }
#          device /dev/drbd0; meta-disk internal;
#          on n1 { disk /dev/vg_local/mirror; address 192.0.2.11:7789; }
#          on n2 { disk /dev/vg_local/mirror; address 192.0.2.12:7789; }
#        }
#   3. drbdadm create-md mirror; drbdadm up mirror
#   4. on the one whose data counts: drbdadm primary --force mirror
#        mkfs.ext4 /dev/drbd0; drbdadm secondary mirror

variable "volume" { default = "mirror" }

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "ocf:linbit:drbd" "mirror" {
  drbd_resource = var.volume
  avoids        = [n3] # it has no disk for it

  promotable {
    clone-max = 2
    notify    = true # the agent tells by that who could be promoted
  }
  op "start" { timeout = "240s" }
  op "stop" { timeout = "100s" }
  op "promote" { timeout = "90s" }
  op "demote" { timeout = "90s" }
  op "notify" { timeout = "90s" }
  op "monitor" {
    interval = "20s"
    timeout  = "20s"
  }
  op "monitor" {
    interval = "10s"
    timeout  = "20s"
    role     = "Promoted"
  }
}

group "mirrored" {
  with  = [mirror.Promoted]
  after = [mirror.promote]

  resource "filesystem" "mirror_fs" {
    device    = "/dev/drbd0"
    directory = "/srv/mirror"
    fstype    = "ext4"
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
