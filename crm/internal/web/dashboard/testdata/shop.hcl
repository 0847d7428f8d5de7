# What the pictures show beside the database: web servers behind a balancer, and jobs.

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

job "dump" {
  command  = "pg_dumpall | gzip | wc -c"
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
