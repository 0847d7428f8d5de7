package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// connections are those that etcd's clients share.
const connections = 8

var etcd = protocol{(*cluster).startEtcd, 0, (*cluster).connectEtcd, []measure{
	{"one writer, median in ms", 2, false, oneWriter(put("one", 1, value))},
	{"64 writers, per second", 0, false, perSecond(put("key", 1000, value))},
	{"64 linearizable readers, per second", 0, false, perSecond(func(ctx context.Context, c *cluster, client int, n int64) error {
		_, err := c.clients[client%connections].Get(ctx, fmt.Sprint("key", n%1000))
		return err
	})},
}, []measure{
	{"a write reaches 1,000 watchers, median in ms", 1, false, watchers},
	{"a member with 50,000 values of 1 KiB, resident MiB", 0, true, memory(50_000, put("full", 50_000, strings.Repeat(value, 4)))},
}}

// put writes some number of keys in turn.
func put(prefix string, keys int64, value string) request {
	return func(ctx context.Context, c *cluster, client int, n int64) error {
		_, err := c.clients[client%connections].Put(ctx, fmt.Sprint(prefix, n%keys), value)
		return err
	}
}

// watchers gives each watch a stream of its own, as separate programs have.
func watchers(ctx context.Context, c *cluster) (result, error) {
	var all []clientv3.WatchChan
	for i := range 1000 {
		w := clientv3.NewWatcher(c.clients[i%connections])
		defer w.Close()
		news := w.Watch(ctx, "watched", clientv3.WithCreatedNotify())
		<-news
		all = append(all, news)
	}
	return latency(50, func() error {
		if _, err := c.clients[0].Put(ctx, "watched", value); err != nil {
			return err
		}
		for _, news := range all {
			if answer := <-news; len(answer.Events) != 1 {
				return errors.Join(errors.New("a watch has missed the write"), answer.Err())
			}
		}
		return nil
	})
}

func (c *cluster) connectEtcd(address string) error {
	for range connections {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, Logger: zap.NewNop()})
		if err != nil {
			return err
		}
		c.clients = append(c.clients, client)
	}
	return nil
}

func (c *cluster) startEtcd(ctx context.Context) (leader string, err error) {
	var peers []string
	for i := range members {
		peers = append(peers, fmt.Sprintf("n%d=http://%s", i, c.addresses[i]))
	}
	for i := range members {
		name, peer, client := fmt.Sprint("n", i), "http://"+c.addresses[i], "http://"+c.addresses[members+i]
		if err := c.serve(c.program, "--name="+name, "--data-dir="+filepath.Join(c.dir, name), "--initial-cluster="+strings.Join(peers, ","),
			"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--listen-client-urls="+client, "--advertise-client-urls="+client); err != nil {
			return "", err
		}
	}
	asker, err := clientv3.New(clientv3.Config{Endpoints: c.clientAddresses(), Logger: zap.NewNop()})
	if err != nil {
		return "", err
	}
	defer asker.Close()
	err = until(ctx, func() error {
		for _, address := range c.clientAddresses() {
			wait, cancel := context.WithTimeout(ctx, time.Second)
			s, err := asker.Status(wait, address)
			if cancel(); err == nil && s.Leader == s.Header.MemberId {
				c.name, leader = "etcd "+s.Version, address
				return nil
			}
		}
		return errors.New("no member is the leader")
	})
	return leader, err
}
