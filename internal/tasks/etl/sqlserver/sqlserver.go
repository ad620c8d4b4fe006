package sqlserver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	mssql "github.com/microsoft/go-mssqldb"
	"github.com/microsoft/go-mssqldb/msdsn"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// createPositionTable is the statement that creates the table in which each transform stores its
// owner's term and its position.
const createPositionTable = "CREATE TABLE " + sql.PositionTable + " (task nvarchar(128) COLLATE Latin1_General_BIN2 NOT NULL PRIMARY KEY, " +
	"term bigint NOT NULL, batch bigint NOT NULL, position nvarchar(max) NOT NULL)"

// sessionSetup makes the server report row counts, reject values that it would otherwise truncate,
// roll back at the first error, and return long values in full (TEXTSIZE). Row counts are needed
// because an owner learns that it has been fenced when its update of the position matches no row.
const sessionSetup = "SET NOCOUNT OFF; SET ANSI_WARNINGS ON; SET XACT_ABORT ON; SET IMPLICIT_TRANSACTIONS OFF; SET TEXTSIZE 2147483647"

func placeholder(n int) string { return "@p" + strconv.Itoa(n) }

// New is the load.Driver for SQL Server.
func New(o load.Options) (load.Destination, error) {
	settings, err := syntax.Parse(o)
	if err != nil {
		return nil, err
	}
	return sql.New(&sql.Dialect{
		Quotes: "[]", Placeholder: placeholder,
		Delete: func(t *sql.Table, ids []string) (string, []any) {
			return deleteRows(t, ids, o.Definition.ForceQueryRecompile)
		},
		IDsMax: 1000,
		Insert: func(s *sql.Statement) string { return s.InsertValues(placeholder) },
		// The server allows 1,000 rows and 2,100 parameters, of which sp_executesql uses two.
		RowsMax: 1000, ParametersMax: 2000,
		Begin: "BEGIN TRANSACTION", Commit: "COMMIT TRANSACTION", Rollback: "IF @@TRANCOUNT > 0 ROLLBACK TRANSACTION",
		CreatePositionTable: createPositionTable, TryCreatePositionTable: createPositionTable,
		InsertPositionRow: "INSERT INTO " + sql.PositionTable + " (task, term, batch, position) SELECT @p1, 0, 0, N'' " +
			"WHERE NOT EXISTS (SELECT 1 FROM " + sql.PositionTable + " WITH (UPDLOCK, HOLDLOCK) WHERE task = @p1)",
		NoRowsSuffix: "WHERE 1 = 0",
		VersionQuery: "SELECT N'SQL Server ' + CONVERT(nvarchar(128), SERVERPROPERTY('ProductVersion')), QUOTENAME(USER_NAME())",
		Connect: func(ctx context.Context, address sql.Address) (sql.Session, error) {
			return connect(ctx, o.Policy, settings, address)
		},
		Columns: readColumns, HasIDIndex: hasIDIndex, ClassifyError: classifyError,
	}, settings, o)
}

func deleteRows(t *sql.Table, ids []string, recompile bool) (string, []any) {
	names, args := make([]string, len(ids)), make([]any, len(ids))
	for i, id := range ids {
		names[i], args[i] = placeholder(i+1), id
	}
	text := fmt.Sprintf("DELETE FROM %s WHERE %s IN (%s)", t.QuotedName, t.QuotedIDColumn, strings.Join(names, ", "))
	if recompile {
		text += " OPTION (RECOMPILE)"
	}
	return text, args
}

// dialer opens the driver's sockets through the session, which applies the egress policy. The
// driver does not resolve host names itself if its dialer has a HostName method, so that method
// ensures that the policy resolves them.
type dialer struct {
	*sql.DriverSession
	host string
}

func (d dialer) HostName() string { return d.host }

// connect opens a session with the server at address. A DialTimeout of -1 turns off the driver's
// own timeout, so that only ctx limits the attempt. The PacketSize is the largest that SQL Server
// allows on an encrypted connection.
func connect(ctx context.Context, policy egress.Policy, s *sql.Settings, address sql.Address) (sql.Session, error) {
	config := msdsn.Config{
		Host: address.Host, Port: uint64(address.Port), Instance: address.Instance, Protocols: []string{"tcp"},
		BrowserMessage: msdsn.BrowserAllInstances,
		Database:       s.Database, User: s.User, Password: s.Password, AppName: s.Application, DisableRetry: true,
		DialTimeout: -1, PacketSize: 16383,
		TLSConfig: s.TLSConfig(address.Host), HostInCertificateProvided: s.ServerName != "", Encryption: msdsn.EncryptionRequired,
	}
	switch {
	case s.Values[encrypt] == strict:
		config.Encryption = msdsn.EncryptionStrict
	case s.TLS == sql.Disable:
		config.Encryption = msdsn.EncryptionDisabled
	case s.TLS == sql.Prefer:
		config.Encryption = msdsn.EncryptionOff // Encrypt only the login, unless the server requires more.
	}
	session, connector := &sql.DriverSession{Policy: policy}, mssql.NewConnectorConfig(config)
	connector.Dialer = dialer{session, address.Host}
	if err := session.Open(ctx, connector, sessionSetup); err != nil {
		return nil, err
	}
	return session, nil
}

var columnKinds = map[string]sql.Kind{
	"bit": sql.Integer, "tinyint": sql.Integer, "smallint": sql.Integer, "int": sql.Integer, "bigint": sql.Integer,
	"decimal": sql.Decimal, "numeric": sql.Decimal, "money": sql.Decimal, "smallmoney": sql.Decimal,
	"date": sql.Date, "datetime": sql.Timestamp, "datetime2": sql.Timestamp, "smalldatetime": sql.Timestamp,
	"datetimeoffset": sql.ZonedTimestamp, "time": sql.Duration,
	"binary": sql.Binary, "varbinary": sql.Binary, "image": sql.Binary,
}

// readColumns returns the columns of t, or none if the table does not exist or the account may not
// see it. A column's scale is its number of fractional-second digits, except that the type datetime
// always takes three.
func readColumns(ctx context.Context, s sql.Session, t *sql.Table) (all []sql.Column, _ error) {
	rows, err := s.Query(ctx,
		"SELECT name, TYPE_NAME(system_type_id), scale FROM sys.columns WHERE object_id = OBJECT_ID(@p1) ORDER BY column_id",
		t.QuotedName)
	for _, row := range rows {
		if len(row) < 3 {
			break
		}
		digits, _ := strconv.Atoi(row[2])
		if row[1] == "datetime" {
			digits = 3
		}
		all = append(all, sql.Column{Name: row[0], Kind: columnKinds[row[1]], FractionDigits: digits})
	}
	return all, err
}

// hasIDIndex reports whether an index of t begins with the ID column. It also returns true for a
// view, for which that cannot be determined.
func hasIDIndex(ctx context.Context, s sql.Session, t *sql.Table) (bool, error) {
	rows, err := s.Query(ctx, "SELECT 1 WHERE OBJECTPROPERTY(OBJECT_ID(@p1), 'IsView') = 1 OR EXISTS (SELECT 1 FROM sys.index_columns "+
		"WHERE object_id = OBJECT_ID(@p1) AND key_ordinal = 1 AND COL_NAME(object_id, column_id) = @p2)", t.QuotedName, t.IDColumn)
	return len(rows) > 0, err
}

// Error numbers, as listed in sys.messages. deniedErrors report a missing permission on an object
// (229), on a column (230), to create a table (262) and on a schema (2760). badRowErrors are caused
// by the values in a row.
var (
	deniedErrors = []int32{229, 230, 262, 2760}
	badRowErrors = []int32{
		// conversions and overflows
		206, 220, 232, 235, 241, 242, 244, 245, 248, 257, 293, 295, 296, 8114, 8115, 8169, 13609,
		233, 515, // null not allowed
		271, 273, 544, // a value for a computed, timestamp or identity column
		511, 1946, 2628, 8152, // too long
		547, 550, 2601, 2627, // constraints
		3609, // a trigger rolled back the transaction
	}
)

// firstUserError is the first error number for THROW and RAISERROR.
const firstUserError = 50000

// classifyError implements sql.Dialect.ClassifyError. The server may report several errors for one
// statement, and the first one that is recognized decides. An error that a trigger raises itself
// (see firstUserError) counts as a rejection of the row.
func classifyError(err error) sql.Cause {
	e, ok := errors.AsType[mssql.Error](err)
	if !ok {
		return sql.Unavailable
	}
	for _, serverErr := range append([]mssql.Error{e}, e.All...) {
		switch {
		case slices.Contains(deniedErrors, serverErr.Number):
			return sql.Denied
		case slices.Contains(badRowErrors, serverErr.Number), serverErr.Number >= firstUserError, serverErr.Number >= 9400 && serverErr.Number < 9500:
			// 9400 to 9499 are XML errors.
			return sql.BadRow
		}
	}
	return sql.Unavailable
}
