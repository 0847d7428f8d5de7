# What the pictures show beside the database: web servers behind a balancer, a service that leaks memory, and jobs.

group "front" {
  prefers = { n3 = 10 }
  resource "virtual_server" "front_lb" {
    listen  = "tcp:80"
    servers = web
    port    = 8080
    check "http" { interval = "2s" }
    op "monitor" { interval = "10s" }
  }
  resource "vip" "front_ip" {
    ip = "10.77.0.100/24"
    op "monitor" { interval = "10s" }
  }
}

resource "process" "web" {
  command = "/usr/local/bin/crm demo-web 0.0.0.0:8080"
  ready   = "tcp:127.0.0.1:8080"
  clone {}
  op "monitor" { interval = "10s" }
}

# It takes as many MiB as a file on its node says.
file "reports_program" {
  path    = "/usr/local/bin/reports"
  on      = [reports]
  mode    = "0755"
  content = <<-EOT
    #!/usr/bin/python3
    import os, time
    held = []
    while True:
        wanted = int(open("/run/leak").read() or 0) if os.path.exists("/run/leak") else 150
        held += [b"x" * 2**20 for _ in range(wanted - len(held))]
        time.sleep(1)
  EOT
}

resource "process" "reports" {
  command = "/usr/local/bin/reports"
  prefers = { n2 = 10 }
  op "monitor" { interval = "10s" }
}

group "mail" {
  prefers = { n1 = 10 }
  resource "vip" "mail_ip" {
    ip = "10.77.0.104/24"
    op "monitor" { interval = "10s" }
  }
  resource "process" "mailer" {
    command = "/bin/sleep infinity"
    op "monitor" { interval = "10s" }
  }
}

resource "process" "cache" {
  command = "/usr/local/bin/crm demo-web 0.0.0.0:8081"
  clone {}
  op "monitor" { interval = "10s" }
}

resource "process" "search" {
  command = "/usr/local/bin/crm demo-web 0.0.0.0:8082"
  prefers = { n3 = 10 }
  op "monitor" { interval = "10s" }
}

job "dump" {
  command  = "pg_dumpall --schema-only | gzip | wc -c"
  shell    = "/bin/sh"
  user     = "postgres"
  schedule = "*/2 * * * *"
  with     = [db.Unpromoted]
}

job "invoices" {
  command  = "sleep 40; echo sent"
  shell    = "/bin/sh"
  schedule = "* * * * *"
}
