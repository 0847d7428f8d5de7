package mariadb

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

func TestFiltersAreNamed(t *testing.T) {
	for options, want := range map[string]string{
		"--binlog-format=ROW --replicate-do-db= --replicate_annotate_row_events=1": "",
		"--binlog_do_db=a --binlog-do-db=b":                                        "remove binlog_do_db from",
		"--loose-replicate-wild-ignore-table=a.% --binlog-ignore-db=b":             "remove replicate_wild_ignore_table and binlog_ignore_db from",
	} {
		if got := new(settings).filtered(options); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q", options, got)
		}
	}
}

// The primary tells beforehand what would make a copy fail.
func checkRemarks(t *testing.T, primary *instance) {
	t.Helper()
	outside := primary.req.Params["data"] + ".outside"
	o, err := replicated.OwnerOf("mysql")
	if err := errors.Join(err, os.Mkdir(outside, 0o700), o.Own(outside)); err != nil {
		t.Fatal(err)
	}
	c, err := pin(t.Context(), "root", "", "unix", primary.req.Params["socket"], "sql_log_bin=0") // there is no replica to wait for
	if err != nil {
		t.Fatal(err)
	}
	defer c.close()
	for option, says := range map[string]string{
		"ENGINE=MEMORY": "ALTER TABLE `app`.`odd` ENGINE=InnoDB",
		"DATA DIRECTORY=" + mysqlconn.Literal(outside):               "app/odd.isl belongs to a table with DATA DIRECTORY",
		"ENGINE=MyISAM DATA DIRECTORY=" + mysqlconn.Literal(outside): "app/odd.MYD belongs to",
	} {
		if err := c.exec(t.Context(), "CREATE TABLE app.odd (a int) "+option); err != nil {
			t.Fatal(err)
		}
		primary.does(t, primary.req, agents.ValidateAll, agents.OK, says)
		if err := c.exec(t.Context(), "DROP TABLE app.odd"); err != nil {
			t.Fatal(err)
		}
	}
}
