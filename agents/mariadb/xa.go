package mariadb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// An XA transaction enters the binary log when it is prepared, and a snapshot's rows when it is
// committed. One that is between the two when a copy begins would never reach the replica.

var errPrepared = errors.New("the primary has a prepared XA transaction, which cannot be copied: if this persists, run XA RECOVER FORMAT='SQL' on the primary, then commit or roll back")

// checkPrepared returns [errPrepared] while the server has such a transaction.
func (c session) checkPrepared(ctx context.Context) error {
	prepared, err := c.rows(ctx, "XA RECOVER")
	if err != nil {
		return fmt.Errorf("XA RECOVER: %w", err)
	}
	if len(prepared) > 0 {
		return errPrepared
	}
	return nil
}

// hasPrepared says whether a copy of a node has to wait. Other errors are left to the copy, which reports them.
func (s *settings) hasPrepared(ctx context.Context, n Node) bool {
	c, err := s.remote(ctx, n)
	if err != nil {
		return false
	}
	defer c.close()
	return errors.Is(c.checkPrepared(ctx), errPrepared)
}

// beginComplete begins the transaction at a moment after which nothing is prepared. It tries for
// about a second only, as tables may be locked meanwhile. A transaction that ends between the snapshot
// and the check is not seen; its XA COMMIT stops the new replica's replication, which is reported.
func (v *snapshot) beginComplete(ctx context.Context, s settings, n Node) error {
	other, err := s.remote(ctx, n)
	if err != nil {
		return err
	}
	defer other.close()
	for tries := 1; ; tries++ {
		if err := v.begin(ctx); err != nil {
			return err
		}
		if err := other.checkPrepared(ctx); !errors.Is(err, errPrepared) || tries == 20 {
			return err
		}
		if err := v.conn.exec(ctx, "ROLLBACK"); err != nil {
			return err
		}
		if err := sleep.For(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}
