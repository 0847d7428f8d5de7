package nft

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/sys/unix"
)

// Events subscribes to the changes of the ruleset, and returns the function that reports them until
// ctx ends. That function calls changed with the name of each virtual server whose table changed, or
// with "" if events were lost.
func (k *Kernel) Events(ctx context.Context, changed func(name string)) (run func() error, err error) {
	return k.tableEvents(ctx, func(table string) {
		if name, ours := strings.CutPrefix(table, Prefix); ours || table == "" {
			changed(name)
		}
	})
}

// ForeignEvents is [Kernel.Events] for all other tables.
func (k *Kernel) ForeignEvents(ctx context.Context, changed func()) (run func() error, err error) {
	return k.tableEvents(ctx, func(table string) {
		if !strings.HasPrefix(table, Prefix) {
			changed()
		}
	})
}

// tableEvents reports the names of tables, and "" if events were lost.
func (k *Kernel) tableEvents(ctx context.Context, changed func(table string)) (run func() error, err error) {
	c, err := k.dial()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(c.JoinGroup(unix.NFNLGRP_NFTABLES), c.SetReadBuffer(bufferSize)); err != nil {
		c.Close()
		return nil, explain(err)
	}
	return func() error {
		defer c.Close()
		defer context.AfterFunc(ctx, func() { c.Close() })()
		for {
			messages, err := c.Receive()
			switch {
			case ctx.Err() != nil:
				return nil
			case errors.Is(err, unix.ENOBUFS):
				changed("")
			case err != nil:
				return err
			}
			last := ""
			for _, m := range messages {
				// The first attribute of a table, chain, rule, set or element is the table's name.
				name := unix.ByteSliceToString(attribute(m, unix.NFTA_TABLE_NAME))
				if name != "" && name != last && m.Header.Type&0xff != unix.NFT_MSG_NEWGEN {
					last = name
					changed(name)
				}
			}
		}
	}, nil
}
