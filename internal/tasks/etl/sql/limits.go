package sql

import "time"

const (
	// ColumnsMax limits the columns of a row. No server accepts many more, and a row has to fit in
	// the 2,100 parameters of SQL Server.
	ColumnsMax = 1600
	// RowBytesMax limits the size of a row, including its attachments. Rows for MySQL and SQL
	// Server are held in memory, and PostgreSQL reads each COPY line whole.
	RowBytesMax = 256 << 20
	// nameBytesMax limits the length of the name of a column, a table or a schema.
	nameBytesMax = 255
	// exponentMax limits the exponent of a number that is expanded to plain digits.
	exponentMax = 400
	// hostsMax limits the hosts of a connection string, which are tried in turn.
	hostsMax = 8

	// StatementBytesMax is the size at which a multi-row INSERT is split. It is well below the
	// smallest default of MySQL's max_allowed_packet. A larger row gets its own statement.
	StatementBytesMax = 1 << 20

	// Defaults for the timeouts that a connection string can set.
	defaultConnectTimeout = 15 * time.Second
	defaultCommandTimeout = 2 * time.Minute
	// rollbackTimeout is how long a rollback may take before the connection is closed instead.
	rollbackTimeout = 10 * time.Second
)
