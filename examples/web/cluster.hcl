# Three machines that can fence each other. The service examples build on this file.
#
# Change the node addresses and the addresses and user of the BMCs (management
# controllers). Store the BMC password with 'crm secret set ipmi'.

cluster "web" {
  failure-timeout = "2s" # a node that is unresponsive for this long is fenced

  # Two redundant networks connect the nodes, so either one can fail.
  network "main" {}
  network "back" {}

  # A node that hangs resets itself.
  watchdog {
    device  = "/dev/watchdog"
    timeout = "10s"
  }
}

node "n1" { address = ["192.0.2.11", "198.51.100.11"] } # one per network, in order
node "n2" { address = ["192.0.2.12", "198.51.100.12"] }
node "n3" { address = ["192.0.2.13", "198.51.100.13"] }

# --- Fencing ----------------------------------------------------------------
#
# A lost node's resources start elsewhere only after the node is confirmed off.
# Failover is not safe without a fence device.
#
# Each node has a BMC. Test each one before you rely on it:
#   crm fence test n1

locals {
  boards = {
    n1 = "203.0.113.11"
    n2 = "203.0.113.12"
    n3 = "203.0.113.13"
  }
}

fence "ipmi" "ipmi" { # ipmi-n1, ipmi-n2, ipmi-n3
  for_each = local.boards
  targets  = [each.key]
  ip       = each.value
  username = "fence"
  password = secret("ipmi")         # the password itself is not in this file
  op "monitor" { interval = "60s" } # checks that the BMC responds
}

# Virtual machines have no BMC. On a libvirt host, one device can fence
# all of them; write this in place of the block above:
#
# fence "libvirt" "host" {
#   targets       = [n1, n2, n3]
#   pcmk_host_map = "n1:web-1;n2:web-2;n3:web-3" # node:name of the machine
#   uri           = "qemu+ssh://root@203.0.113.1/system"
#   op "monitor" { interval = "60s" }
# }

# For simulated hosts whose power a daemon controls:
#
# fence "fence_hosts" "lab" {
#   targets = [n1, n2, n3]
#   socket  = "/run/holdfast/hosts.sock"
#   op "monitor" { interval = "60s" }
# }

options {
  stonith-timeout = "90s" # some BMCs are slow
}

defaults "resource" {
  resource-stickiness = 100   # do not move back when a node returns
  migration-threshold = 3     # after three failures, try another node …
  failure-timeout     = "10m" # … and forget them after ten minutes
}
defaults "op" { timeout = "100s" }
