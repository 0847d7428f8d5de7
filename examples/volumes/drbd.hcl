# A DRBD volume on two nodes, with a file system where it is promoted.
#
# Apply this file together with the description of the nodes and their fencing. It is written
# for DRBD 8.4, which is part of Debian's kernel.
#
# On both nodes, install drbd-utils and leave drbd.service disabled. Then create the volume
# from one of them. These commands overwrite both disks:
#
#   crm maintenance on
#   crm apply THIS_FILE
#   crm run --on n1,n2 'drbdadm create-md mirror && drbdadm up mirror'
#   drbdadm primary --force mirror && mkfs.ext4 /dev/drbd0
#   crm maintenance off

variable "volume" { default = "mirror" }             # its name in DRBD
variable "disk" { default = "/dev/vg_local/mirror" } # a local disk on each of the two nodes
variable "first" { default = "n1" }                  # one node; the name must be its host name
variable "second" { default = "n2" }                 # the other node
variable "minor" { default = 0 }                     # the device is /dev/drbdMINOR
variable "port" { default = 7789 }                   # for replication, on the nodes' first IPv4 addresses

# When the peer is lost, DRBD suspends writes until the handler has barred that peer from promotion.
file "mirror_res" {
  path    = "/etc/drbd.d/${var.volume}.res"
  reload  = [mirror]
  check   = "drbdadm -c ${path} dump >/dev/null"
  content = <<EOT
resource ${var.volume} {
  device /dev/drbd${var.minor};
  disk ${var.disk};
  meta-disk internal;
  net { protocol C; ping-timeout 30; verify-alg crc32c; }
  disk { fencing resource-and-stonith; on-io-error detach; c-min-rate 10M; c-fill-target 1M; }
  handlers {
    fence-peer "PATH=/run/holdfast/bin:$PATH /usr/lib/drbd/crm-fence-peer.sh";
    unfence-peer "PATH=/run/holdfast/bin:$PATH /usr/lib/drbd/crm-unfence-peer.sh";
  }
%{for n in nodes~}
%{if n.name == var.first || n.name == var.second~}
  on ${n.name} { address ${n.address}:${var.port}; }
%{endif~}
%{endfor~}
}
EOT
}

location "mirror_has_a_disk" {
  resource = mirror
  rule {
    when  = node.name != var.first && node.name != var.second
    score = "-INFINITY"
  }
}

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

resource "ocf:linbit:drbd" "mirror" {
  drbd_resource           = var.volume
  unfence_if_all_uptodate = true # in case the kernel's call of unfence-peer has failed

  promotable {
    clone-max = 2
    notify    = true # the agent updates its promotion score when it is notified
  }
  op "start" { timeout = "240s" }
  op "stop" { timeout = "100s" }
  op "promote" { timeout = "90s" }
  op "demote" { timeout = "90s" }
  op "notify" { timeout = "90s" }
  op "monitor" {
    interval = "31s"
    timeout  = "60s"
  }
  op "monitor" {
    interval = "29s"
    timeout  = "60s"
    role     = "Promoted"
  }
}

group "mirrored" {
  with  = [mirror.Promoted]
  after = [mirror.promote]

  resource "filesystem" "mirror_fs" {
    device           = "/dev/drbd${var.minor}"
    directory        = "/srv/mirror"
    fstype           = "ext4"
    create-directory = true
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "60s"
      on-fail = "fence"
    }
    op "monitor" {
      interval = "5s"
      timeout  = "180s" # DRBD suspends I/O until a lost peer is fenced
    }
  }

  # Add the resources that use the data here: a server, and then its address.
}
