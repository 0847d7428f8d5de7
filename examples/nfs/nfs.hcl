# The kernel's NFS server on shared storage. Version 4 clients keep their open files and
# locks when the server moves or fails over.
#
# Apply this file together with the description of the nodes and their fencing.
#
# On every node:
#
#   1. install lvm2, resource-agents and nfs-kernel-server; mkdir /srv/nfs /srv/nfs-state
#   2. systemctl disable --now nfs-server; systemctl stop nfsdcld
#   3. /etc/lvm/lvm.conf: in the section global, system_id_source = "uname"
#
# Once, on one node:
#
#   vgcreate --setautoactivation n vg_nfs /dev/disk/by-id/DISK
#   lvcreate --name state --size 32M vg_nfs
#   mkfs.ext4 /dev/vg_nfs/state
#   lvcreate --name export --extents 100%FREE vg_nfs
#   mkfs.xfs /dev/vg_nfs/export
#   vgchange --activate n vg_nfs
#
# On the other nodes, if LVM uses a devices file (RHEL 9): lvmdevices --adddev /dev/disk/by-id/DISK
#
# Clients mount IP:/ and see the directory /srv/nfs/export.

variable "ip" { default = "192.0.2.101/24" }    # where clients connect
variable "clients" { default = "192.0.2.0/24" } # the network that may mount
variable "volume_group" { default = "vg_nfs" }

# With fsid=0, the file handle of the root does not depend on a node's own disks.
file "/etc/exports.d/holdfast.exports" {
  on      = [nfs]
  content = "/srv/nfs/export ${var.clients}(rw,sync,fsid=0,no_root_squash,no_subtree_check)\n"
  then    = "if systemctl -q is-active nfs-server; then exportfs -r; fi"
  # exportfs has no dry run, so it reads the file in namespaces of its own. Syntax errors name a line.
  check = "unshare -mn sh -ec 'mount --bind $0 /etc/exports; mount -t tmpfs none /var/lib/nfs; touch /var/lib/nfs/etab; ! exportfs -a 2>&1 | grep /etc/exports:[0-9]' ${path}"
}

# The list of clients that may reclaim their locks moves with the data, on a volume that clients cannot fill.
file "/etc/nfs.conf.d/holdfast.conf" {
  restart = [nfs_clients]
  check   = "! nfsconf --file ${path} --dump 2>&1 | grep 'config error'"
  content = <<EOT
[nfsdcld]
storagedir=/srv/nfs-state
[nfsd]
vers3=n
EOT
}

# Clients reclaim only from the same server, which the kernel identifies by its host name.
file "/etc/systemd/system/nfs-server.service.d/holdfast.conf" {
  restart = [nfs_server]
  check   = "! systemd-analyze verify ${path}:new.service 2>&1 | grep 'new.service:[0-9]'"
  content = <<EOT
[Service]
ExecStartPre=
ExecStartPre=mkdir -p /srv/nfs/export
ExecStartPre=-exportfs -r
ExecStart=
ExecStart=unshare --uts sh -ec "echo nfs-${var.ip} >/proc/sys/kernel/hostname; exec rpc.nfsd"
EOT
}

# Running resources are not moved to balance the nodes. Your own default takes precedence.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "nfs" {
  # The volume group belongs to one machine at a time; LVM checks it by the
  # system id (system_id_source in lvm.conf).
  resource "ocf:heartbeat:LVM-activate" "nfs_vg" {
    vgname         = var.volume_group
    vg_access_mode = "system_id"
    op "start" { timeout = "90s" }
    op "stop" { timeout = "90s" }
    op "monitor" {
      interval = "30s"
      timeout  = "90s"
    }
  }

  resource "filesystem" "nfs_fs" {
    device    = "/dev/${var.volume_group}/export"
    directory = "/srv/nfs"
    fstype    = "xfs"
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "90s"
      on-fail = "fence"
    }
    op "monitor" {
      interval = "5s"
      timeout  = "40s"
    }
  }

  resource "filesystem" "nfs_state" {
    device    = "/dev/${var.volume_group}/state"
    directory = "/srv/nfs-state"
    fstype    = "ext4"
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "90s"
      on-fail = "fence"
    }
    op "monitor" {
      interval = "10s"
      timeout  = "40s"
    }
  }

  resource "systemd" "nfs_clients" {
    unit = "nfsdcld.service"
    op "start" { timeout = "100s" }
    op "stop" { timeout = "100s" }
    op "monitor" { interval = "15s" }
  }

  resource "systemd" "nfs_server" {
    unit = "nfs-server.service"
    op "start" { timeout = "100s" }
    op "stop" { timeout = "460s" } # 90 s for each of the unit's five steps
    op "monitor" { interval = "15s" }
    # The unit stays active when the server hangs. This calls its null procedure on port 2049 (8.1).
    check "exec" { command = "rpcinfo -T tcp -a 127.0.0.1.8.1 100003 4" }
    # The same call reports a hang sooner, but does not restart a server that is only slow.
    check "exec" {
      command  = "rpcinfo -T tcp -a 127.0.0.1.8.1 100003 4"
      interval = "4s"
      on-fail  = "ignore"
    }
    # Clients hang without rpc.mountd, even with version 4. A restart of the server starts it again.
    check "exec" {
      command  = "systemctl -q is-active nfs-mountd.service"
      interval = "5s"
    }
  }

  # The address starts last, so that clients connect only when the server is ready.
  resource "vip" "nfs_ip" {
    ip = var.ip
    op "monitor" { interval = "10s" }
    # Another node connects as a client would. A failure is reported, and moves nothing.
    check "tcp" {
      address   = split("/", var.ip)[0]
      port      = 2049
      interval  = "4s"
      from-peer = true
    }
  }
}
