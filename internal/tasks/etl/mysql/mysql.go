package mysql

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	driver "github.com/go-sql-driver/mysql"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// createPositionTable creates the table in which each transform stores its owner's term and its
// position.
const createPositionTable = "CREATE TABLE " + sql.PositionTable + " (task varchar(128) CHARACTER SET ascii COLLATE ascii_bin PRIMARY KEY, " +
	"term bigint NOT NULL, batch bigint NOT NULL, position mediumtext CHARACTER SET utf8mb4 NOT NULL) ENGINE = InnoDB"

// sessionSetup makes the server reject values that it would otherwise truncate or replace. Its
// wait_timeout disconnects an owner that has stalled while holding the lock on its position row.
const sessionSetup = "SET NAMES utf8mb4, SESSION sql_mode = " +
	"'STRICT_ALL_TABLES,NO_ZERO_DATE,NO_ZERO_IN_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION', " +
	"SESSION time_zone = '+00:00', SESSION wait_timeout = 40, SESSION autocommit = 1"

// New is the load.Driver for MySQL and MariaDB.
func New(o load.Options) (load.Destination, error) {
	settings, err := syntax.Parse(o)
	if err != nil {
		return nil, err
	}
	placeholder := func(int) string { return "?" }
	return sql.New(&sql.Dialect{
		Quotes: "``", Placeholder: placeholder,
		Delete: deleteRows, IDsMax: 500,
		Insert:  func(s *sql.Statement) string { return s.InsertValues(placeholder) },
		RowsMax: 1000, ParametersMax: 16384,
		Begin: "START TRANSACTION", Commit: "COMMIT", Rollback: "ROLLBACK",
		CreatePositionTable: createPositionTable,
		// PREPARE checks the privileges without creating the table. MySQL cannot roll back a CREATE
		// TABLE.
		TryCreatePositionTable: "PREPARE rookery_check FROM '" + createPositionTable + "'",
		InsertPositionRow: "INSERT INTO " + sql.PositionTable +
			" (task, term, batch, position) VALUES (?, 0, 0, '') ON DUPLICATE KEY UPDATE term = term",
		NoRowsSuffix: "FROM DUAL WHERE 1 = 0",
		VersionQuery: "SELECT CONCAT(IF(VERSION() LIKE '%MariaDB%', 'MariaDB ', 'MySQL '), SUBSTRING_INDEX(VERSION(), '-', 1)), " +
			"CONCAT(QUOTE(SUBSTRING_INDEX(CURRENT_USER(), '@', 1)), '@', QUOTE(SUBSTRING_INDEX(CURRENT_USER(), '@', -1)))",
		Connect: func(ctx context.Context, address sql.Address) (sql.Session, error) {
			return connect(ctx, o.Policy, settings, address)
		},
		Columns: readColumns, HasIDIndex: hasIDIndex, NonTransactionalEngine: nonTransactionalEngine, ClassifyError: classifyError,
	}, settings, o)
}

// deleteRows returns the DELETE statement and its arguments for the rows of the given documents.
// The first condition uses the index. The second compares the lower-cased bytes, because the usual
// collations treat "café" and "cafe" as equal, although they are the IDs of two documents.
func deleteRows(t *sql.Table, ids []string) (string, []any) {
	args := make([]any, 2*len(ids))
	for i, id := range ids {
		args[i], args[len(ids)+i] = id, id
	}
	list := func(item string) string { return strings.Repeat(item+", ", len(ids)-1) + item }
	return fmt.Sprintf("DELETE FROM %s WHERE %s IN (%s) AND CAST(LOWER(CONVERT(%[2]s USING utf8mb4)) AS BINARY) IN (%[4]s)",
		t.QuotedName, t.QuotedIDColumn, list("?"), list("LOWER(?)")), args
}

func connect(ctx context.Context, policy egress.Policy, s *sql.Settings, address sql.Address) (sql.Session, error) {
	session := &sql.DriverSession{Policy: policy, ValueLimitHint: "raise max_allowed_packet", SupportsUint64: true}
	config := driver.NewConfig()
	config.Net, config.Addr, config.DialFunc = "tcp", address.String(), session.DialContext
	config.User, config.Passwd, config.DBName = s.User, s.Password, s.Database
	config.TLS, config.AllowFallbackToPlaintext = s.TLSConfig(address.Host), s.TLS == sql.Prefer
	// ClientFoundRows makes an UPDATE count matched rather than changed rows, as sql.Session
	// requires. A MaxAllowedPacket of 0 means the server's setting.
	config.ClientFoundRows, config.MaxAllowedPacket, config.Logger = true, 0, &driver.NopLogger{}
	connector, err := driver.NewConnector(config)
	if err != nil {
		return nil, err
	}
	if err := session.Open(ctx, connector, sessionSetup); err != nil {
		return nil, err
	}
	rows, err := session.Query(ctx, "SELECT @@max_allowed_packet")
	if err != nil {
		session.Close()
		return nil, err
	}
	for _, row := range rows {
		packet, _ := strconv.Atoi(row[0])
		// The server closes the connection if a packet is too large. The 1024 bytes are a margin
		// for the rest of the packet.
		session.ValueBytesMax = packet - 1024
	}
	return session, nil
}

var columnKinds = map[string]sql.Kind{
	"bit": sql.Integer, "tinyint": sql.Integer, "smallint": sql.Integer, "mediumint": sql.Integer, "int": sql.Integer,
	"bigint": sql.Integer, "decimal": sql.Decimal, "float": sql.Float32,
	"date": sql.Date, "datetime": sql.Timestamp, "timestamp": sql.Timestamp, "time": sql.Duration,
	"binary": sql.Binary, "varbinary": sql.Binary, "tinyblob": sql.Binary, "blob": sql.Binary, "mediumblob": sql.Binary,
	"longblob": sql.Binary,
}

// readColumns returns the columns of t, or none if the table does not exist or the account may not
// see it.
func readColumns(ctx context.Context, s sql.Session, t *sql.Table) (all []sql.Column, _ error) {
	rows, err := s.Query(ctx, "SHOW COLUMNS FROM "+t.QuotedName)
	// 1146: no such table; 1049: no such database.
	if n := errorNumber(err); n == 1146 || n == 1049 || classifyError(err) == sql.Denied {
		return nil, nil
	}
	for _, row := range rows {
		if len(row) < 2 {
			break
		}
		declared, _, _ := strings.Cut(row[1], " ") // such as "datetime(6)" or "bigint unsigned"
		name, size, _ := strings.Cut(declared, "(")
		digits, _ := strconv.Atoi(strings.TrimSuffix(size, ")"))
		all = append(all, sql.Column{Name: row[0], Kind: columnKinds[name], FractionDigits: digits})
	}
	return all, err
}

// tableCondition returns a WHERE condition, with its arguments, that selects t in
// information_schema.
func tableCondition(t *sql.Table) (string, []any) {
	if len(t.NameParts) == 1 {
		return "t.table_schema = DATABASE() AND t.table_name = ?", []any{t.NameParts[0]}
	}
	return "t.table_schema = ? AND t.table_name = ?", []any{t.NameParts[0], t.NameParts[1]}
}

// hasIDIndex reports whether an index of t begins with the ID column. It also returns true for a
// view, whose indexes cannot be seen.
func hasIDIndex(ctx context.Context, s sql.Session, t *sql.Table) (bool, error) {
	condition, args := tableCondition(t)
	rows, err := s.Query(ctx,
		"SELECT 1 FROM information_schema.statistics t WHERE "+condition+" AND t.seq_in_index = 1 AND t.column_name = ? "+
			"UNION ALL SELECT 1 FROM information_schema.tables t WHERE "+condition+" AND t.table_type = 'VIEW'",
		slices.Concat(args, []any{t.IDColumn}, args)...)
	return len(rows) > 0, err
}

// nonTransactionalEngine returns the name of t's storage engine if it cannot roll back, as MyISAM
// cannot, and otherwise "".
func nonTransactionalEngine(ctx context.Context, s sql.Session, t *sql.Table) (string, error) {
	condition, args := tableCondition(t)
	rows, err := s.Query(ctx,
		"SELECT t.engine FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine WHERE "+condition+
			" AND e.transactions <> 'YES'", args...)
	if len(rows) == 0 {
		return "", err
	}
	return rows[0][0], err
}

func errorNumber(err error) uint16 {
	if e, ok := errors.AsType[*driver.MySQLError](err); ok {
		return e.Number
	}
	return 0
}

// classifyError classifies err by its SQLSTATE, or by its error number where the SQLSTATE is not
// specific enough. The numbers 1044, 1142 and 1143 deny access to a database, a table and a column.
// The SQLSTATE classes 22 and 23 are data exceptions and constraint violations.
func classifyError(err error) sql.Cause {
	e, ok := errors.AsType[*driver.MySQLError](err)
	if !ok {
		return sql.Unavailable
	}
	switch e.Number {
	case 1044, 1142, 1143:
		return sql.Denied
	// 1118: row too large; 1265: data truncated; 1300: not in the character set; 1364: no default
	// value; 1366: wrong value; 1369: check option failed; 1411: wrong value for a function; 1526:
	// no partition for the value; 1644: SIGNAL in a trigger; 1906, 3105: value for a generated
	// column; 3819: check constraint violated; 3854, 3988: value not convertible.
	case 1118, 1265, 1300, 1364, 1366, 1369, 1411,
		1526, 1644, 1906, 3105, 3819, 3854, 3988:
		return sql.BadRow
	case 1267, 1270, 1271: // illegal mix of collations: an ID has characters that the column's character set lacks
		return sql.BadRow
	}
	if class := string(e.SQLState[:2]); class == "22" || class == "23" {
		return sql.BadRow
	}
	return sql.Unavailable
}
