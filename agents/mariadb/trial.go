package mariadb

import "context"

// trialCommit inserts and deletes a row in an InnoDB table that every server has, even a replica outside the cluster.
// read_only does not stop root, so the statement checks it. A demotion kills a session that has passed that check.
const trialCommit = `IF CONCAT(@@GLOBAL.read_only) IN ('0', 'OFF') THEN
	START TRANSACTION READ WRITE;
	INSERT INTO mysql.innodb_table_stats VALUES ('mysql', 'holdfast_trial', NOW(), 0, 0, 0);
	DELETE FROM mysql.innodb_table_stats WHERE database_name = 'mysql' AND table_name = 'holdfast_trial';
	COMMIT;
END IF`

func (a *Agent) tryCommit(ctx context.Context, op operation, c session) string {
	return op.hold.view.trial.Run(ctx, a.instance(op), func(ctx context.Context) map[string]position {
		rec, err := a.record(op.s)
		if err != nil || rec.Primary != op.Node || !rec.Whole {
			return nil
		}
		received := map[string]position{}
		all, _ := a.askAll(ctx, op, c, rec, a.instance(op).Runs()) // the survey reports a server that does not answer
		for _, o := range all {
			if o.status["Slave_IO_Running"] == "Yes" {
				received[o.Name] = o.at
			}
		}
		return received
	}, func(ctx context.Context) (position, error) {
		c, err := a.local(ctx, op.s)
		if err != nil {
			return nil, err
		}
		defer c.close()
		if _, err := c.db.ExecContext(ctx, trialCommit); err != nil {
			return nil, err
		}
		return c.primaryPosition(ctx)
	})
}
