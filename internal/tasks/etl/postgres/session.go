package postgres

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// baseConfig sets every option, so that none comes from the node's environment. pgconn accepts only
// a configuration that it has parsed itself, and fills in missing options from PG* variables and
// files. The host, user and so on are placeholders, which connect overwrites.
const baseConfig = `host=host port=5432 user=user password=password dbname=database connect_timeout=0 target_session_attrs=any require_auth=''
sslmode=disable sslrootcert='' sslcert='' sslkey='' sslcertmode=disable sslnegotiation=postgres channel_binding=prefer min_protocol_version=3.0 max_protocol_version=3.0`

const (
	// messageBytesMax limits the memory that a server can make the node allocate. The largest
	// response is a position, or an error that quotes a value.
	messageBytesMax = 2 * sql.RowBytesMax
	closeTimeout    = time.Second
)

type session struct{ conn *pgconn.PgConn }

// connect opens a session with the server at address. With SSL Mode Prefer, it falls back to a
// connection without TLS. If the connection string lists several hosts, it accepts only a server
// that allows writes, so that the caller moves on from a standby.
func connect(ctx context.Context, policy egress.Policy, s *sql.Settings, address sql.Address) (sql.Session, error) {
	config, err := pgconn.ParseConfig(baseConfig)
	if err != nil {
		return nil, errors.New("the node's environment has a PGSERVICE that cannot be read: unset it")
	}
	config.Host, config.Port, config.Database, config.User, config.Password = address.Host, address.Port, s.Database, s.User, s.Password
	// Skip the DNS lookup here, because the egress policy resolves the name when it dials.
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return policy.Dial(ctx, "tcp", address.String())
	}
	config.TLSConfig, config.Fallbacks, config.MaxProtocolMessageBodyLen = s.TLSConfig(address.Host), nil, messageBytesMax
	if s.TLS == sql.Prefer {
		config.Fallbacks = []*pgconn.FallbackConfig{{Host: address.Host, Port: address.Port}}
	}
	if len(s.Hosts) > 1 {
		config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	config.ChannelBinding = s.Values[channelBinding]
	config.RuntimeParams = map[string]string{"client_encoding": "UTF8", "TimeZone": "UTC", "application_name": s.Application}
	for _, name := range []sql.Key{searchPath, timeZone, options} {
		if value := s.Values[name]; value != "" {
			config.RuntimeParams[string(name)] = value
		}
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return nil, lastAttemptError(err)
	}
	return session{conn}, nil
}

// lastAttemptError returns the error of the last connection attempt. With SSL Mode Prefer, pgconn
// tries TLS first and then plain text. The first error then only says that the server has no TLS,
// and is omitted.
func lastAttemptError(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e
	}
	if all, ok := errors.Unwrap(err).(interface{ Unwrap() []error }); ok {
		attempts := all.Unwrap()
		if err = attempts[len(attempts)-1]; errors.Unwrap(err) != nil {
			return errors.Unwrap(err) // Strip the address, which the caller adds.
		}
	}
	return err
}

func (s session) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = s.conn.Close(ctx) // the socket is closed in any case
}

// Exec runs a statement, and returns the number of rows that it matched. Without args, it always
// returns 0.
func (s session) Exec(ctx context.Context, text string, args ...any) (int64, error) {
	if len(args) == 0 {
		return 0, addErrorDetail(s.conn.Exec(ctx, text).Close()) // text may contain several statements
	}
	tag, err := s.conn.ExecParams(ctx, text, encodeParameters(args), nil, nil, nil).Close()
	return tag.RowsAffected(), addErrorDetail(err)
}

func (s session) Query(ctx context.Context, text string, args ...any) (rows [][]string, _ error) {
	result := s.conn.ExecParams(ctx, text, encodeParameters(args), nil, nil, nil).Read()
	for _, values := range result.Rows {
		row := make([]string, len(values))
		for i, value := range values {
			row[i] = string(value)
		}
		rows = append(rows, row)
	}
	return rows, result.Err
}

func encodeParameters(args []any) [][]byte {
	texts := make([][]byte, len(args))
	for i, arg := range args {
		switch arg := arg.(type) {
		case string:
			texts[i] = append([]byte{}, arg...) // nil would mean NULL
		case int64:
			texts[i] = strconv.AppendInt(nil, arg, 10)
		case []string:
			texts[i] = appendStringArray(nil, arg)
		default:
			panic(fmt.Sprintf("BUG: a parameter of type %T", arg))
		}
	}
	return texts
}

// addErrorDetail adds the details that the server sends in addition to its message, such as the
// column or the key.
func addErrorDetail(err error) error {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	if match := copyLine.FindStringSubmatch(e.Where); match != nil && match[2] != "" {
		err = fmt.Errorf("column %q: %w", match[2], err)
	}
	if e.Detail != "" {
		err = fmt.Errorf("%w: %.200s", err, e.Detail)
	}
	return err
}
