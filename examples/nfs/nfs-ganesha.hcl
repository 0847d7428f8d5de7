# An NFS server in user space (nfs-ganesha) on a shared disk.
#
# When its node is lost, another one mounts the disk, and clients go on with the files that
# they had open: who they are stands on the disk as well.
#
# Stands beside the description of the nodes and their fencing.
#
# To be prepared on every node:
#
#   1. the packages nfs-ganesha and nfs-ganesha-vfs
#   2. systemctl disable --now nfs-ganesha nfs-ganesha-lock; mkdir /srv/files
#   3. /etc/ganesha/ganesha.conf, the same on all of them:
#        NFS_CORE_PARAM { Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; }
#        NFSv4 {
#          RecoveryRoot   = /srv/files/clients;  # on the shared disk
#          Server_Scope   = "files";             # one server, wherever it runs
#          Server_Owner   = "files";
#          Minor_Versions = 1, 2;
#          Lease_Lifetime = 20;
#          Grace_Period   = 30;
#        }
#        EXPORT {
#          Export_Id = 1; Path = /srv/files/export; Pseudo = /files;
#          Access_Type = RW; Squash = root_squash;
#          FSAL { Name = VFS; }
#        }
#   4. once, on one node, with the user who is to write there:
#        mount /dev/vg_files/data /srv/files
#        mkdir /srv/files/clients /srv/files/export
#        chown USER /srv/files/export
#        umount /srv/files
#
# Clients: mount -t nfs4 192.0.2.105:/files /mnt

variable "disk" { default = "/dev/vg_files/data" }
variable "address" { default = "192.0.2.105/24" } # that clients mount from

# What runs stays where it is, and is not restarted to even out the nodes. A default of your own wins.
defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

group "files" {
  resource "filesystem" "files_disk" {
    device    = var.disk
    directory = "/srv/files"
    fstype    = "ext4"
    op "start" { timeout = "60s" }
    op "stop" {
      timeout = "60s"
      on-fail = "fence" # mounted twice, it would be destroyed
    }
    op "monitor" {
      interval = "20s"
      timeout  = "40s"
    }
  }

  resource "systemd" "files_server" {
    unit = "nfs-ganesha.service"
    op "start" { timeout = "100s" }
    op "stop" { timeout = "190s" } # 90 s each for ExecStop and SIGTERM
    op "monitor" { interval = "10s" }
    # A server that hangs still runs. This calls its null procedure on port 2049 (8.1).
    check "exec" { command = "rpcinfo -T tcp -a 127.0.0.1.8.1 100003 4" }
  }

  # Last, so that no client is refused by a server that is not there yet.
  resource "vip" "files_ip" {
    ip = var.address
    op "monitor" { interval = "10s" }
  }
}
