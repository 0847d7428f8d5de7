package main

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/thread"
)

// turn measures one way. One thread is both client and server, with blocking calls, so that
// neither adds a wait for the scheduler.
func (w *way) turn() error {
	done := make(chan error, 1)
	thread.Go(func() {
		done <- w.measure()
	})
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		return nil
	case <-time.After(2 * time.Minute):
		return fmt.Errorf("%s: a connection hangs", w.name)
	}
}

func enter(name string) error {
	namespace, err := netns.GetFromName(name)
	if err != nil {
		return err
	}
	defer namespace.Close()
	return netns.Set(namespace)
}

func (w *way) measure() error {
	if err := enter("servers"); err != nil {
		return err
	}
	listener, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	defer unix.Close(listener)
	if err := cmp.Or(err, unix.SetsockoptInt(listener, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.Bind(listener, &unix.SockaddrInet4{Port: w.to.Port}), unix.Listen(listener, 2*batch), enter("client")); err != nil {
		return err
	}
	before := w.processorTime()
	for range batches {
		clients, servers, err := w.open(listener, batch)
		if err = errors.Join(err, closeAll(clients, servers)); err != nil {
			return err
		}
	}
	w.costs = append(w.costs, (w.processorTime()-before)/(batch*batches))
	for range singles {
		began := time.Now()
		clients, servers, err := w.open(listener, 1)
		if err != nil {
			return err
		}
		opened := time.Now()
		err = errors.Join(each(unix.Write, clients), each(unix.Read, servers), each(unix.Write, servers), each(unix.Read, clients))
		w.connections, w.exchanges = append(w.connections, opened.Sub(began)), append(w.exchanges, time.Since(opened))
		if err = errors.Join(err, closeAll(clients, servers)); err != nil {
			return err
		}
	}
	return nil
}

// open makes n connections, and has each ask and get its answer.
func (w *way) open(listener, n int) (clients, servers []int, err error) {
	for range n {
		c, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
		if err = cmp.Or(err, unix.Connect(c, &w.to)); err != nil {
			return nil, nil, err
		}
		clients = append(clients, c)
	}
	if err := each(unix.Write, clients); err != nil {
		return nil, nil, err
	}
	for range n {
		s, _, err := unix.Accept(listener)
		if err != nil {
			return nil, nil, err
		}
		servers = append(servers, s)
	}
	return clients, servers, errors.Join(each(unix.Read, servers), each(unix.Write, servers), each(unix.Read, clients))
}

// each reads or writes one byte on every socket.
func each(transfer func(int, []byte) (int, error), sockets []int) error {
	for _, s := range sockets {
		if n, err := transfer(s, []byte{0}); n != 1 {
			return cmp.Or(err, errors.New("a connection was closed"))
		}
	}
	return nil
}

// closeAll closes the servers first, and waits until the clients know.
func closeAll(clients, servers []int) (err error) {
	for _, s := range servers {
		err = errors.Join(err, unix.Close(s))
	}
	for _, c := range clients {
		_, unread := unix.Read(c, []byte{0})
		err = errors.Join(err, unread, unix.Close(c))
	}
	return err
}
