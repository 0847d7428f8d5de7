# A small web service for a lab: "crm lab up", and then "crm lab apply lab/web.hcl".
#
# It needs only the crm binary, which every lab host has. Its page shows which node
# is serving. The lab provides the fence device.

# Running resources stay on their nodes unless there is a reason to move them.
defaults "resource" {
  resource-stickiness = 100
}

group "service" {
  prefers = { n1 = 10 }

  resource "vip" "address" {
    ip = "10.77.0.100/24"
    op "monitor" { interval = "10s" }
  }
  resource "process" "web" {
    command = "/usr/local/bin/crm demo-web 10.77.0.100:80"
    ready   = "tcp:10.77.0.100:80" # the start completes when this port accepts connections
    op "monitor" { interval = "10s" }
    check "http" { address = "10.77.0.100" } # notices a process that hangs
  }
}
