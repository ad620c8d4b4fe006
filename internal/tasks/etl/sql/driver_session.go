package sql

import (
	"bytes"
	"context"
	stdsql "database/sql"
	"database/sql/driver"
	"fmt"
	"net"
	"strconv"
	"sync"

	"github.com/rookerydb/rookery/internal/base/egress"
)

// DriverSession is a Session on top of a database/sql driver. Its Insert expects statements built
// by Statement.InsertValues.
type DriverSession struct {
	// Policy decides which addresses the session may connect to.
	Policy egress.Policy
	// ValueBytesMax is the server's limit for the size of one parameter, or 0 if there is none.
	// ValueLimitHint explains to the user how to raise it.
	ValueBytesMax  int
	ValueLimitHint string
	// SupportsUint64 is set if the driver accepts parameters above the largest int64.
	SupportsUint64 bool

	db   *stdsql.DB
	conn *stdsql.Conn

	socketsMu sync.Mutex
	sockets   []net.Conn
	closed    bool
}

// DialContext is the driver's dial function. It applies Policy, and records the socket so that the
// session can close it.
func (s *DriverSession) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	socket, err := s.Policy.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	s.socketsMu.Lock()
	defer s.socketsMu.Unlock()
	if s.closed {
		_ = socket.Close() // nothing has been sent
		return nil, net.ErrClosed
	}
	s.sockets = append(s.sockets, socket)
	return socket, nil
}

// closeSockets interrupts any call that is waiting for the server. It is called when a context
// ends, because some drivers ignore the context in some steps.
func (s *DriverSession) closeSockets() {
	s.socketsMu.Lock()
	defer s.socketsMu.Unlock()
	for _, socket := range s.sockets {
		_ = socket.Close() // the driver may already have closed it
	}
	s.sockets, s.closed = nil, true
}

// Open connects, and runs the setup statement to configure the session.
func (s *DriverSession) Open(ctx context.Context, connector driver.Connector, setup string) (err error) {
	defer context.AfterFunc(ctx, s.closeSockets)()
	s.db = stdsql.OpenDB(connector)
	if s.conn, err = s.db.Conn(ctx); err == nil {
		_, err = s.conn.ExecContext(ctx, setup)
	}
	if err != nil {
		s.Close()
	}
	return err
}

// Close closes the connection and its sockets.
func (s *DriverSession) Close() {
	if s.conn != nil {
		_ = s.conn.Close() // the connection is unusable either way
	}
	_ = s.db.Close() // the same applies to the pool
	s.closeSockets()
}

// Exec runs a statement, and returns the number of rows that the driver reports as affected.
func (s *DriverSession) Exec(ctx context.Context, text string, args ...any) (int64, error) {
	defer context.AfterFunc(ctx, s.closeSockets)()
	result, err := s.conn.ExecContext(ctx, text, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// Query runs a query, and returns all values as strings.
func (s *DriverSession) Query(ctx context.Context, text string, args ...any) (all [][]string, _ error) {
	defer context.AfterFunc(ctx, s.closeSockets)()
	rows, err := s.conn.QueryContext(ctx, text, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close() //nolint:errcheck // rows.Err reports the error
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	values, dest := make([]stdsql.NullString, len(names)), make([]any, len(names))
	for i := range values {
		dest[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(dest...); err != nil {
			return nil, err
		}
		row := make([]string, len(names))
		for i, v := range values {
			row[i] = v.String
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

// Insert runs st with one parameter for each value that is not null.
func (s *DriverSession) Insert(ctx context.Context, st *Statement, columns []Column) error {
	args := make([]any, 0, len(st.Rows)*len(columns))
	for row := range st.Rows {
		args = append(args, st.Rows[row].ID)
		for i := 1; i < len(columns); i++ {
			if v := st.Value(row, i); !v.IsNull() {
				arg, err := s.argument(row, columns[i], v)
				if err != nil {
					return err
				}
				args = append(args, arg)
			}
		}
	}
	_, err := s.Exec(ctx, st.Text, args...)
	return err
}

// argument converts v to a parameter. The Go type depends on the column's type rather than on the
// value, because SQL Server would convert all rows of a statement to the type of one of them.
func (s *DriverSession) argument(rowIndex int, c Column, v Value) (_ any, err error) {
	var text []byte
	if v.Blob != nil {
		content := bytes.NewBuffer(make([]byte, 0, v.Blob.Size+bytes.MinRead))
		if err := c.WriteBlob(content, rowIndex, v.Blob); err != nil {
			return nil, err
		}
		text = content.Bytes()
	} else if text, err = c.Append([]byte{}, v.Value); err != nil {
		return nil, &RowError{rowIndex, err}
	}
	switch {
	case s.ValueBytesMax > 0 && len(text) > s.ValueBytesMax:
		return nil, &RowError{
			rowIndex, fmt.Errorf("column %q: the value has %d bytes, and the server allows %d: %s", c.Name, len(text),
				s.ValueBytesMax, s.ValueLimitHint),
		}
	case c.Kind == Binary:
		return text, nil
	case c.Kind == Integer:
		// Send a Go integer: given a string, a MySQL BIT column would store the bytes of the
		// string.
		if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
			return n, nil
		}
		if n, err := strconv.ParseUint(string(text), 10, 64); err == nil && s.SupportsUint64 {
			return n, nil
		}
	}
	return string(text), nil
}
