# A complete web site: HAProxy, web servers, MySQL and Redis on every node.
#
# The addresses are those of 'crm lab up'. The manual's page "A complete web site" builds it there,
# and creates the application's table and MySQL account.
# Each node needs MySQL, and the packages haproxy, redis-server, python3-pymysql and python3-redis.

variable "address" { default = "10.77.0.100" } # where visitors connect
variable "mysql_address" { default = "10.77.0.101" }
variable "redis_address" { default = "10.77.0.102" }
variable "mysql_bin" { default = "/usr/sbin" } # the directory of mysqld

defaults "resource" {
  score               = -1
  resource-stickiness = 100
}

secret "replicator" {}
secret "site" {} # the application's password for both databases

# MySQL

file "/etc/site/my.cnf" {
  restart = [db]
  check   = "${var.mysql_bin}/mysqld --defaults-file=${path} --validate-config"
  content = "[mysqld]\nsocket = /run/mysqld/site.sock\n"
}

resource "mysql" "db" {
  bin                  = var.mysql_bin
  config               = "/etc/site/my.cnf"
  data                 = "/var/lib/site-mysql"
  replication-password = secret("replicator")

  promotable {}
  op "start" { timeout = "300s" }
  op "stop" { timeout = "120s" }
  op "promote" { timeout = "120s" }
  op "demote" { timeout = "120s" }
  op "monitor" { interval = "10s" }
  op "monitor" {
    interval = "9s"
    role     = "Promoted"
  }
}

resource "vip" "db_ip" {
  ip    = "${var.mysql_address}/24"
  with  = [db.Promoted]
  after = [db.promote]
  op "monitor" { interval = "10s" }
}

# Redis

resource "redis" "cache" {
  data     = "/var/lib/site-redis"
  password = secret("site")

  promotable {}
  op "start" { timeout = "300s" }
  op "stop" { timeout = "120s" }
  op "promote" { timeout = "120s" }
  op "demote" { timeout = "120s" }
  op "monitor" { interval = "10s" }
  op "monitor" {
    interval = "9s"
    role     = "Promoted"
  }
}

resource "vip" "cache_ip" {
  ip    = "${var.redis_address}/24"
  with  = [cache.Promoted]
  after = [cache.promote]
  op "monitor" { interval = "10s" }
}

# The web servers run a guest book. They reconnect for each request, so they need no order after the databases.

file "/etc/site/app.py" {
  restart = [app]
  check   = "/usr/bin/python3 -m ast ${path} >/dev/null"
  owner   = "www-data"
  mode    = "0400"
  content = <<-EOT
    import http.server, pymysql, redis

    PASSWORD = "${secret("site")}"

    def guests(new=None):
        cache = redis.Redis("${var.redis_address}", password=PASSWORD, socket_timeout=1, decode_responses=True)
        db = pymysql.connect(host="${var.mysql_address}", user="site", password=PASSWORD, database="site",
                             ssl={"check_hostname": False}, autocommit=True, connect_timeout=1, read_timeout=5)
        with cache, db, db.cursor() as rows:
            if new:
                rows.execute("INSERT IGNORE INTO guests VALUES (%s)", [new])
                cache.sadd("guests", new)
                if cache.wait(1, 500) < 1:
                    raise redis.RedisError("no replica has the write")
            rows.execute("SELECT COUNT(*) FROM guests")
            return f"guests: {rows.fetchone()[0]} in MySQL, {cache.scard('guests')} in Redis\n"

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self, new=None):
            try:
                text = "ok\n" if self.path == "/health" else guests(new)
            except (pymysql.Error, redis.RedisError):
                return self.send_error(503)
            self.send_response(200)
            self.end_headers()
            self.wfile.write(text.encode())

        def do_PUT(self):
            self.do_GET(self.path[1:])

    http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
  EOT
}

resource "process" "app" {
  command = "/usr/bin/python3 /etc/site/app.py"
  user    = "www-data"
  ready   = "tcp:127.0.0.1:8080"

  clone {}
  op "start" { timeout = "60s" }
  op "monitor" { interval = "10s" }
}

# The proxies. 'crm new haproxy' has a fuller configuration.

file "/etc/haproxy/haproxy.cfg" {
  on    = [proxy]
  check = "haproxy -c -f ${path}"
  # systemd reports a failed reload as a success, so this waits for a new worker.
  then    = <<-EOT
    main=$(systemctl show --value -p MainPID haproxy); [ $main != 0 ] || exit 0
    old=$(pgrep -nP $main); systemctl reload haproxy
    for i in $(seq 30); do [ "$(pgrep -nP $main)" = "$old" ] || exit 0; sleep 0.1; done
    echo "haproxy still runs the old configuration, and would not restart: see its log"; exit 1
  EOT
  content = <<EOT
global
  user haproxy
listen site
  bind :80
  mode http
  monitor-uri /proxy-health
  option httpchk GET /health
  option redispatch 1
  timeout connect 500ms
  timeout client 10s
  timeout server 10s
%{for n in nodes~}
  server ${n.name} ${n.address}:8080 check inter 1s
%{endfor~}
EOT
}

resource "systemd" "proxy" {
  unit = "haproxy.service"

  clone {}
  op "start" { timeout = "100s" }
  op "stop" { timeout = "100s" }
  op "monitor" { interval = "10s" }
  check "http" {
    path     = "/proxy-health"
    interval = "1s"
    timeout  = "900ms"
  }
}

resource "vip" "site_ip" {
  ip    = "${var.address}/24"
  with  = [proxy]
  after = [proxy]
  op "monitor" { interval = "10s" }
  # Another node connects as a client would. A failure is reported, and moves nothing.
  check "http" {
    address   = var.address
    interval  = "4s"
    from-peer = true
  }
}
