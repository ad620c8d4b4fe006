package postgres

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// createPositionTable creates the table in which each transform stores its owner's term and its
// position.
const createPositionTable = "CREATE TABLE " + sql.PositionTable +
	" (task varchar(128) PRIMARY KEY, term bigint NOT NULL, batch bigint NOT NULL, position text NOT NULL)"

// beginTransaction starts a transaction. All its settings are local to the transaction, so that
// they work through a connection pooler.
//
//   - enable_seqscan is off because a table that is being filled has no statistics yet, and the
//     planner would scan all of it for each delete.
//   - jit is off because of the previous setting: if no index can be used, the planner rates the
//     scan as so costly that it would compile the statement.
//   - idle_in_transaction_session_timeout ends the transaction of an owner that has stalled while
//     holding the lock on its position row.
//   - synchronous_commit must not be off, because an unflushed commit could be lost after the
//     cluster has recorded its position.
const beginTransaction = `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL enable_seqscan = off; SET LOCAL jit = off; SET LOCAL idle_in_transaction_session_timeout = '60s';
SELECT set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off'`

// New is the load.Driver for PostgreSQL.
func New(o load.Options) (load.Destination, error) {
	settings, err := syntax.Parse(o)
	if err != nil {
		return nil, err
	}
	return sql.New(&sql.Dialect{
		Quotes: `""`, CaseSensitive: true, NoNUL: true,
		Placeholder: func(n int) string { return "$" + strconv.Itoa(n) },
		Delete: func(t *sql.Table, ids []string) (string, []any) {
			// The server gives the array parameter the type of the column, even one such as citext.
			return fmt.Sprintf("DELETE FROM %s WHERE %s = ANY($1)", t.QuotedName, t.QuotedIDColumn), []any{ids}
		},
		IDsMax: 16384,
		Insert: func(s *sql.Statement) string { return "COPY " + s.InsertTarget() + " FROM STDIN" },
		Begin:  beginTransaction, Commit: "COMMIT", Rollback: "ROLLBACK",
		CreatePositionTable: createPositionTable, TryCreatePositionTable: createPositionTable,
		InsertPositionRow: "INSERT INTO " + sql.PositionTable + " (task, term, batch, position) VALUES ($1, 0, 0, '') ON CONFLICT DO NOTHING",
		// A former owner that went silent during a COPY keeps its lock on the position row, because
		// no timeout ends a COPY. This statement terminates its backend. xmax identifies the
		// transaction that is updating the row.
		EvictLockHolder: "SELECT pg_terminate_backend(a.pid) FROM pg_stat_activity a, " + sql.PositionTable +
			" p WHERE a.backend_xid = p.xmax AND p.task = $1 AND p.term <= $2",
		NoRowsSuffix: "WHERE false",
		VersionQuery: "SELECT 'PostgreSQL ' || split_part(current_setting('server_version'), ' ', 1), quote_ident(current_user)",
		Connect: func(ctx context.Context, address sql.Address) (sql.Session, error) {
			return connect(ctx, o.Policy, settings, address)
		},
		Columns: readColumns, HasIDIndex: hasIDIndex, ClassifyError: classifyError,
	}, settings, o)
}

// columnKinds maps PostgreSQL type names to column kinds.
var columnKinds = map[string]sql.Kind{
	"int2": sql.Integer, "int4": sql.Integer, "int8": sql.Integer, "numeric": sql.Decimal, "date": sql.Date,
	"money": sql.Decimal, "timestamp": sql.Timestamp, "timestamptz": sql.ZonedTimestamp, "bytea": sql.Binary,
	"interval": sql.Duration, "time": sql.Duration, "timetz": sql.Duration,
}

// columnsQuery follows the type of each column through domains and arrays to a base type. It
// returns the column's name, that type, whether an array was passed, and the type modifier. For a
// time type, the low 16 bits of the modifier are the number of fractional digits; all of them are
// set for the default.
const columnsQuery = `WITH RECURSIVE c (num, name, type, is_array, modifier) AS (
SELECT attnum, attname, atttypid, false, atttypmod FROM pg_catalog.pg_attribute
WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
UNION ALL
SELECT num, name, CASE t.typtype WHEN 'd' THEN t.typbasetype ELSE t.typelem END,
is_array OR t.typcategory = 'A', greatest(modifier, t.typtypmod)
FROM c JOIN pg_catalog.pg_type t ON t.oid = c.type WHERE t.typtype = 'd' OR t.typcategory = 'A')
SELECT name, t.typname, is_array, modifier FROM c JOIN pg_catalog.pg_type t ON t.oid = c.type
WHERE t.typtype <> 'd' AND t.typcategory <> 'A' ORDER BY num`

// fractionDigitsMax is the default and the largest precision of a time type.
const fractionDigitsMax = 6

// readColumns returns the columns of t, or none if the table does not exist or the account may not
// see it.
func readColumns(ctx context.Context, s sql.Session, t *sql.Table) (all []sql.Column, _ error) {
	rows, err := s.Query(ctx, columnsQuery, t.QuotedName)
	if classifyError(err) == sql.Denied { // no USAGE privilege on the schema
		return nil, nil
	}
	for _, row := range rows {
		modifier, _ := strconv.Atoi(row[3])
		all = append(all, sql.Column{
			Name: row[0], Kind: columnKinds[row[1]], IsArray: row[2] == "t",
			FractionDigits: min(modifier&0xffff, fractionDigitsMax),
		})
	}
	return all, err
}

// hasIDIndex reports whether a valid, non-partial index of t begins with the ID column. It also
// returns true for a relation that is not a table, such as a view.
func hasIDIndex(ctx context.Context, s sql.Session, t *sql.Table) (bool, error) {
	rows, err := s.Query(ctx,
		`SELECT 1 FROM pg_catalog.pg_class c WHERE c.oid = to_regclass($1) AND (c.relkind NOT IN ('r', 'p') OR EXISTS (
SELECT FROM pg_catalog.pg_index i JOIN pg_catalog.pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0]
WHERE i.indrelid = c.oid AND i.indisvalid AND i.indpred IS NULL AND a.attname = $2))`, t.QuotedName, t.IDColumn)
	return len(rows) > 0, err
}

// classifyError classifies err by its SQLSTATE. See Appendix A of the PostgreSQL manual.
func classifyError(err error) sql.Cause {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || len(e.Code) != 5 {
		return sql.Unavailable
	}
	switch e.Code {
	case "42501", "3F000":
		// 42501 means insufficient privilege, and 3F000 that no schema on the search path may be
		// used.
		return sql.Denied
	case "2200H": // a sequence is exhausted
		return sql.Unavailable
	case "54000", "54001", "42P10", "428C9":
		// 54000: too large for an index; 54001: nested too deeply; 42P10, 428C9: value for a
		// generated column.
		return sql.BadRow
	case "42601": // Types such as tsvector and hstore report a bad value as a syntax error.
		if copyLine.MatchString(e.Where) {
			return sql.BadRow
		}
	}
	switch e.Code[:2] {
	case "22", "23", "44", "P0": // data exceptions, constraints, check options, errors raised by triggers
		return sql.BadRow
	}
	return sql.Unavailable
}
