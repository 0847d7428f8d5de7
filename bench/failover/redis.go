package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	redigo "github.com/gomodule/redigo/redis"
)

// redis is Debian's server. Both managers get the same durability, and the client follows each write with WAIT 1.
type redis struct{}

func (redis) prepare(ctx context.Context, b *bed) error {
	b.template = "redis db.hcl"
	return b.everywhere(ctx, `printf '%s\n' 'bind *' 'requirepass secret' 'masterauth secret' 'appendonly yes' 'appendfsync always' \
		'repl-diskless-sync-delay 0' "syslog-ident $(hostname)" >>/etc/redis/redis.conf`)
}

func (redis) connect(ctx context.Context, b *bed, where []string) (session, error) {
	return firstSession(ctx, where, func(ctx context.Context, address string) (session, error) {
		if address != serviceAddress {
			primary, err := redigo.Strings(askSentinel(ctx, b, address, "GET-MASTER-ADDR-BY-NAME"))
			if err != nil {
				return nil, err
			}
			address = primary[0]
		}
		conn, err := redigo.DialContext(ctx, "tcp", address+":6379", redigo.DialContextFunc(b.dial), redigo.DialPassword("secret"))
		if err != nil {
			return nil, err
		}
		config, err := redigo.Strings(redigo.DoContext(conn, ctx, "CONFIG", "GET", "syslog-ident"))
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return redisSession{conn, config[1]}, nil
	})
}

type redisSession struct {
	redigo.Conn
	host string
}

func (s redisSession) add(ctx context.Context, id int) (string, error) {
	if _, err := redigo.DoContext(s.Conn, ctx, "SADD", "written", id); err != nil {
		return "", err
	}
	if replicas, err := redigo.Int(redigo.DoContext(s.Conn, ctx, "WAIT", 1, 0)); replicas == 0 {
		return "", cmp.Or(err, errors.New("no replica has the write"))
	}
	return s.host, nil
}

func (s redisSession) all(ctx context.Context) ([]string, error) {
	return redigo.Strings(redigo.DoContext(s.Conn, ctx, "SMEMBERS", "written"))
}

func (s redisSession) replicated(ctx context.Context) bool {
	info, _ := redigo.String(redigo.DoContext(s.Conn, ctx, "INFO", "replication"))
	return strings.Count(info, "state=online") == 2
}

// sentinel runs on each host. systemd restarts a killed server only after 5 s, so that the event is a failover.
type sentinel struct{}

func (sentinel) start(ctx context.Context, b *bed) error {
	return b.everywhere(ctx, `set -e
[ $(hostname) = n1 ] || echo "replicaof $1 6379" >>/etc/redis/redis.conf
printf '%s\n' "sentinel monitor db $1 6379 2" 'sentinel auth-pass db secret' 'sentinel down-after-milliseconds db 2000' \
	'sentinel failover-timeout db 5000' >/root/sentinel.conf
systemd-run -p Restart=always -p RestartSec=5 redis-server /etc/redis/redis.conf --daemonize no
systemd-run redis-sentinel /root/sentinel.conf`, hostAddresses[0])
}

func (sentinel) where() []string { return hostAddresses }

// ready waits until each Sentinel knows the two others, and two connected replicas.
func (sentinel) ready(ctx context.Context, b *bed) error {
	for _, address := range hostAddresses {
		others, err1 := redigo.Values(askSentinel(ctx, b, address, "SENTINELS"))
		replicas, err2 := askSentinel(ctx, b, address, "REPLICAS")
		if len(others) != 2 || strings.Count(fmt.Sprintf("%s", replicas), "master-link-status ok") != 2 {
			return errors.Join(errors.New("the Sentinel on "+address+" is not ready"), err1, err2)
		}
	}
	return nil
}

func (sentinel) move(ctx context.Context, b *bed, _ string) error {
	_, err := askSentinel(ctx, b, hostAddresses[0], "FAILOVER")
	return err
}

func askSentinel(ctx context.Context, b *bed, address, command string) (any, error) {
	conn, err := redigo.DialContext(ctx, "tcp", address+":26379", redigo.DialContextFunc(b.dial))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return redigo.DoContext(conn, ctx, "SENTINEL", command, "db")
}
