package mysqlconn

import (
	"context"
	"errors"
	"fmt"
)

// TryWrite returns the reason why a primary does not accept a client's write, or nil. Its statement waits for the
// same locks as a write. It logs nothing, so it also suits a primary without replicas.
func TryWrite(ctx context.Context, c Querier) error {
	// The server admits one more connection for an administrator.
	crowded, err := Rows(c.QueryContext(ctx, "SELECT COUNT(*) AS n FROM information_schema.processlist WHERE user NOT IN ('system user', 'event_scheduler') HAVING n > @@max_connections"))
	if len(crowded) > 0 {
		return errors.New("all connections are in use: close some, or raise max_connections")
	}
	if err == nil {
		_, err = c.ExecContext(ctx, "SET lock_wait_timeout=3")
	}
	if err != nil {
		return err
	}
	if _, err := c.ExecContext(ctx, "SELECT 1 FROM mysql.servers LIMIT 0 FOR UPDATE"); err != nil {
		return fmt.Errorf("%w; look for a client that has run FLUSH TABLES WITH READ LOCK", err)
	}
	return nil
}
