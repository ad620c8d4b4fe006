package sql

import "time"

const (
	// ColumnsMax bounds the members of a row. No server takes much more, and a row has to fit into the 2,100 parameters of SQL Server.
	ColumnsMax = 1600
	// RowBytesMax bounds a row with its attachments. MySQL and SQL Server get a row from memory, and PostgreSQL reads a line of COPY whole.
	RowBytesMax = 256 << 20
	// nameBytesMax bounds the name of a column.
	nameBytesMax = 255
	// exponentMax bounds the exponent of a number that is written out in digits.
	exponentMax = 400
	// hostsMax bounds the hosts of a connection string, which are tried in turn.
	hostsMax = 8

	// StatementBytesMax is where a multi-row INSERT ends, well below the smallest default of MySQL's max_allowed_packet. A larger row goes alone.
	StatementBytesMax = 1 << 20

	// The defaults for what a connection string can set.
	connectTimeout = 15 * time.Second
	commandTimeout = 2 * time.Minute
	// rollbackTimeout is how long a transaction may take to end before its connection is closed instead.
	rollbackTimeout = 10 * time.Second
)
