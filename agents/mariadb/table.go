package mariadb

import (
	"bytes"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// table is one whose rows are copied.
type table struct {
	name          string // quoted, with its schema
	engine        string
	versioned     bool
	byTransaction bool     // its history has transaction IDs instead of times
	columns       []column // those that are written
	computed      []column // those that the server computes and stores
}

// column says how a value is read and written without loss.
type column struct {
	name, read  string
	open, close string // around the value in a statement
}

const usersSchemas = "BINARY table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"

// tables lists the users' tables by name, without those whose engine keeps the rows elsewhere.
func (c session) tables(ctx context.Context) ([]table, error) {
	listed, err := c.rows(ctx, "SELECT table_schema AS s, table_name AS t, table_type AS kind, engine AS e FROM information_schema.tables WHERE "+usersSchemas+
		" AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND IFNULL(engine, '') NOT IN ('MRG_MyISAM', 'FEDERATED', 'CONNECT', 'SPIDER', 'OQGRAPH', 'SPHINX', 'BLACKHOLE')")
	if err != nil {
		return nil, err
	}
	columns, err := c.rows(ctx, "SELECT table_schema AS s, table_name AS t, column_name AS name, data_type AS kind, extra AS extra, generation_expression AS expression "+
		"FROM information_schema.columns WHERE "+usersSchemas+" ORDER BY ordinal_position")
	if err != nil {
		return nil, err
	}
	name := func(row map[string]string) string { return identifier(row["s"]) + "." + identifier(row["t"]) }
	of := map[string][]map[string]string{}
	for _, row := range columns {
		of[name(row)] = append(of[name(row)], row)
	}
	var all []table
	for _, row := range listed {
		t := table{name: name(row), engine: row["e"], versioned: row["kind"] == "SYSTEM VERSIONED"}
		t.describe(of[t.name])
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b table) int { return strings.Compare(a.name, b.name) })
	return all, nil
}

func (t *table) describe(columns []map[string]string) {
	hiddenPeriod := t.versioned
	for _, row := range columns {
		c := columnOf(row["name"], row["kind"])
		switch {
		case row["expression"] == "ROW START" || row["expression"] == "ROW END":
			hiddenPeriod, t.byTransaction = false, row["kind"] == "bigint"
			t.columns = append(t.columns, c)
		case row["expression"] == "":
			t.columns = append(t.columns, c)
		case strings.Contains(row["extra"], "STORED"):
			t.computed = append(t.computed, c)
		}
	}
	if hiddenPeriod {
		t.columns = append(t.columns, columnOf("row_start", "timestamp"), columnOf("row_end", "timestamp"))
	}
}

func columnOf(name, kind string) column {
	name = identifier(name)
	switch kind {
	case "float": // the server prints only six digits of it
		return column{name, "CAST(" + name + " AS DOUBLE)", "'", "'"}
	case "enum", "set", "year": // their text can be ambiguous
		return column{name, "CAST(" + name + " AS UNSIGNED)", "", ""}
	case "inet4", "inet6", "uuid": // they take a binary string for their packed form
		return column{name, name, "'", "'"}
	}
	return column{name, name, "_binary'", "'"}
}

// needsLock says whether a transaction sees later changes of the table.
func (t table) needsLock() bool { return t.engine != "InnoDB" && t.engine != "ROCKSDB" }

// digest stands for a table's rows, in any order.
type digest struct{ rows, sum uint64 }

// read passes each row to each, if that is not nil, as the values of an INSERT.
func (t table) read(ctx context.Context, c session, each func(values []byte) error) (d digest, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("table %s: %w", t.name, err)
		}
	}()
	all := slices.Concat(t.columns, t.computed)
	question := "SELECT SQL_NO_CACHE " + list(all, func(c column) string { return c.read }) + " FROM " + t.name
	if t.versioned {
		question += " FOR SYSTEM_TIME ALL"
	}
	rows, err := c.db.QueryContext(ctx, question)
	if err != nil {
		return d, err
	}
	defer rows.Close()
	values, into := make([]sql.Null[[]byte], len(all)), make([]any, len(all))
	for i := range values {
		into[i] = &values[i]
	}
	var text []byte
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return d, err
		}
		text = appendValues(text[:0], t.columns, values)
		if each != nil {
			if err := each(text); err != nil {
				return d, err
			}
		}
		hash := sha256.Sum256(appendValues(text, t.computed, values[len(t.columns):]))
		d = digest{d.rows + 1, d.sum + binary.BigEndian.Uint64(hash[:])}
	}
	return d, rows.Err()
}

// statementSize is the length at which an INSERT takes no more rows.
const statementSize = 1 << 20

// inserts passes on the statements that reproduce the table's rows.
func (t table) inserts(ctx context.Context, from session, insert func(string) error) (digest, error) {
	head := "INSERT INTO " + t.name + " (" + list(t.columns, func(c column) string { return c.name }) + ") VALUES "
	var rows bytes.Buffer
	flush := func() error {
		defer rows.Reset()
		return insert(head + strings.TrimSuffix(rows.String(), ","))
	}
	d, err := t.read(ctx, from, func(values []byte) error {
		rows.Write(values)
		rows.WriteByte(',')
		if rows.Len() < statementSize {
			return nil
		}
		return flush()
	})
	if err != nil || rows.Len() == 0 {
		return d, err
	}
	if err := flush(); err != nil {
		return d, fmt.Errorf("table %s: %w", t.name, err)
	}
	return d, nil
}

// appendValues appends a row in parentheses.
func appendValues(text []byte, columns []column, values []sql.Null[[]byte]) []byte {
	text = append(text, '(')
	for i, c := range columns {
		if i > 0 {
			text = append(text, ',')
		}
		if !values[i].Valid {
			text = append(text, "NULL"...)
			continue
		}
		text = append(text, c.open...)
		for _, b := range values[i].V {
			if b == '\\' || b == '\'' {
				text = append(text, '\\')
			}
			text = append(text, b)
		}
		text = append(text, c.close...)
	}
	return append(text, ')')
}

func list(columns []column, word func(column) string) string {
	return strings.Join(lists.Map(columns, word), ", ")
}
