# A small web service for a lab: "crm lab up", and then "crm lab apply lab/web.hcl".
#
# It needs nothing but the program that is on every host anyway, and its page says
# which node serves. The lab brings the fence device.

# What runs stays where it is, unless there is a reason to move it.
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
    ready   = "tcp:10.77.0.100:80" # a start is done when this accepts
    op "monitor" { interval = "10s" }
    check "http" { address = "10.77.0.100" } # notices a process that hangs
  }
}
