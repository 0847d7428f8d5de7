# Three nodes with shared storage and no BMCs, fenced by messages on three small
# disks (SBD) and by each node's watchdog.
#
# Change the addresses and the disks. Each disk is a partition or volume of at
# least 1 MB that all nodes see, on storage of its own. Prepare them once:
#
#   crm sbd create /dev/disk/by-id/a /dev/disk/by-id/b /dev/disk/by-id/c

cluster "disks" {}

node "n1" { address = ["192.0.2.11"] }
node "n2" { address = ["192.0.2.12"] }
node "n3" { address = ["192.0.2.13"] }

# To verify that a node can be fenced, run: crm fence test n1
fence "sbd" "disks" {
  targets = [n1, n2, n3]
  devices = "/dev/disk/by-id/a,/dev/disk/by-id/b,/dev/disk/by-id/c"
}

# Running resources stay on their nodes unless there is a reason to move them.
defaults "resource" {
  resource-stickiness = 100
}
