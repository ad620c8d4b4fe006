package etl_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	stdsql "database/sql"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	mysqldriver "github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/mysql"
	"github.com/rookerydb/rookery/internal/tasks/etl/postgres"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// sqlPassword is the password of the task's user. It contains spaces, a semicolon and a quote, to
// test the quoting in connection strings.
const sqlPassword = "not a; real 'secret"

// sqlServer describes a test server: PostgreSQL or MariaDB.
type sqlServer struct {
	*thirdparty.Server
	driver load.Driver
	// factory is the FactoryName of a connection string, which selects the driver.
	factory                  string
	sslModeOff, commitMarker string // the SSL Mode that disables TLS, and the bytes of a COMMIT on the wire
	// admin connects as the superuser. The function that it returns runs statements, and returns
	// the rows of the last one, with values separated by "|".
	admin func(t *testing.T, address, database string) func(text string) ([]string, error)
	// systemDatabase is a database that always exists. createUserSQL is the format string that
	// creates a user from a name and a password.
	systemDatabase, createUserSQL string
}

var (
	postgresServer = &sqlServer{
		Server: &thirdparty.Server{Name: "PostgreSQL", Prepare: postgresPrepare, Command: postgresCommand, Signal: os.Interrupt},
		driver: postgres.New, factory: "Npgsql", sslModeOff: "Disable", commitMarker: "COMMIT\x00",
		admin: postgresAdmin, systemDatabase: "postgres", createUserSQL: "CREATE USER %s PASSWORD '%s'",
	}
	mariaServer = &sqlServer{
		Server: &thirdparty.Server{Name: "MariaDB", Prepare: mariaPrepare, Command: mariaCommand},
		driver: mysql.New, factory: "MySqlConnector.MySqlConnectorFactory", sslModeOff: "None", commitMarker: "COMMIT",
		admin: mariaAdmin, systemDatabase: "mysql", createUserSQL: "CREATE USER %s IDENTIFIED BY '%s'",
	}
)

// sqlServerCertificate returns the certificate for 127.0.0.1 that both servers use, and its key, in
// PEM format.
var sqlServerCertificate = sync.OnceValues(newSelfSignedCertificate)

func newSelfSignedCertificate() (certificate, key string) {
	private, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c := &x509.Certificate{NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true}
	c.Subject.CommonName = "test"
	signed, _ := x509.CreateCertificate(rand.Reader, c, c, &private.PublicKey, private)
	plain, _ := x509.MarshalPKCS8PrivateKey(private)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed})), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: plain}))
}

// writeServerFile writes a file that is owned by the server's user.
func writeServerFile(t *testing.T, dir, name, text string) {
	t.Helper()
	cmd := exec.Command("sh", "-c", `umask 077; cat >"$0"`, name)
	cmd.Stdin = strings.NewReader(text)
	mustRun(t, thirdparty.Unprivileged(t, dir, cmd))
}

func postgresPrepare(t *testing.T, dir string) {
	t.Helper()
	mustRun(t, thirdparty.Unprivileged(t, dir,
		serverCommand(t, "initdb", nil, "-D", "data", "-U", "postgres", "-E", "UTF8", "--no-locale", "--no-sync", "-A", "trust")))
	certificate, key := sqlServerCertificate()
	writeServerFile(t, dir, "data/server.crt", certificate)
	writeServerFile(t, dir, "data/server.key", key)
	writeServerFile(t, dir, "data/pg_hba.conf", "host all postgres 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n")
}

// postgresCommand returns the command that runs the server with TLS (-l), and without fsync (-F)
// and Unix sockets (-k ""). Its time zone is not UTC, so that the tests notice if a task depends on
// it.
func postgresCommand(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	return thirdparty.Unprivileged(t, dir,
		serverCommand(t, "postgres", nil, "-D", "data", "-h", "127.0.0.1", "-p", port, "-k", "", "-F", "-l", "-c", "TimeZone=Asia/Tokyo"))
}

func postgresAdmin(t *testing.T, address, database string) func(string) ([]string, error) {
	t.Helper()
	config, err := pgconn.ParseConfig("postgres://postgres@" + address + "/" + database + "?sslmode=disable&timezone=UTC")
	must(t, err)
	config.DialFunc = thirdparty.LoopbackOnly().Dial
	var conn *pgconn.PgConn
	thirdparty.Await(t, "PostgreSQL is ready", func() (err error) {
		conn, err = pgconn.ConnectConfig(t.Context(), config)
		return err
	})
	t.Cleanup(func() { conn.Close(context.Background()) })
	return func(text string) (rows []string, _ error) {
		results, err := conn.Exec(t.Context(), text).ReadAll()
		if err != nil {
			return nil, err
		}
		for _, values := range results[len(results)-1].Rows {
			rows = append(rows, formatSQLRow(values))
		}
		return rows, nil
	}
}

func formatSQLRow(values [][]byte) string {
	texts := make([]string, len(values))
	for i, v := range values {
		if texts[i] = string(v); v == nil {
			texts[i] = "NULL"
		}
	}
	return strings.Join(texts, "|")
}

func mariaPrepare(t *testing.T, dir string) {
	t.Helper()
	mustRun(t, thirdparty.Unprivileged(t, dir,
		serverCommand(t, "mariadb-install-db", nil, "--no-defaults", "--datadir="+dir+"/data", "--auth-root-authentication-method=normal", "--skip-test-db")))
	certificate, key := sqlServerCertificate()
	writeServerFile(t, dir, "server.crt", certificate)
	writeServerFile(t, dir, "server.key", key)
}

// mariaCommand returns the command that runs the server with settings that would corrupt values
// unless the ETL task overrides them in its session: no strict mode, no backslash escapes, and a
// time zone other than UTC.
func mariaCommand(t *testing.T, dir, port string) *exec.Cmd {
	t.Helper()
	return thirdparty.Unprivileged(t, dir, serverCommand(t, "mariadbd", nil, "--no-defaults", "--datadir="+dir+"/data", "--bind-address=127.0.0.1", "--port="+port,
		"--socket="+dir+"/socket", "--skip-name-resolve", "--ssl-cert="+dir+"/server.crt", "--ssl-key="+dir+"/server.key", "--character-set-server=utf8mb4",
		"--innodb-flush-log-at-trx-commit=0", "--max-allowed-packet=4M", "--max-connect-errors=100000",
		"--sql-mode=NO_BACKSLASH_ESCAPES", "--default-time-zone=+09:00"))
}

func mariaAdmin(t *testing.T, address, database string) func(string) ([]string, error) {
	t.Helper()
	config := mysqldriver.NewConfig()
	config.User, config.Addr, config.DBName, config.MultiStatements, config.DialFunc = "root", address, database, true, thirdparty.LoopbackOnly().Dial
	config.Params = map[string]string{"time_zone": "'+00:00'"}
	connector, err := mysqldriver.NewConnector(config)
	must(t, err)
	db := stdsql.OpenDB(connector)
	db.SetMaxOpenConns(1)
	t.Cleanup(func() { db.Close() })
	thirdparty.Await(t, "MariaDB is ready", func() error { return db.PingContext(t.Context()) })
	return func(text string) (all []string, _ error) {
		if !strings.HasPrefix(text, "SELECT") {
			_, err := db.ExecContext(t.Context(), text)
			return nil, err
		}
		rows, err := db.QueryContext(t.Context(), text)
		if err != nil {
			return nil, err
		}
		defer rows.Close()
		names, _ := rows.Columns()
		values, into := make([][]byte, len(names)), make([]any, len(names))
		for i := range values {
			into[i] = &values[i]
		}
		for rows.Next() {
			if err := rows.Scan(into...); err != nil {
				return nil, err
			}
			all = append(all, formatSQLRow(values))
		}
		return all, rows.Err()
	}
}

// sqlDatabase is a new database, with a user of the same name that connects through a proxy.
type sqlDatabase struct {
	*sqlServer
	t     *testing.T
	name  string
	proxy *thirdparty.Proxy
	// adminQuery runs statements as the superuser, bypassing the proxy; see sqlServer.admin.
	adminQuery func(text string) ([]string, error)
}

// newDatabase creates a database whose user has no privileges.
func (s *sqlServer) newDatabase(t *testing.T) *sqlDatabase {
	t.Helper()
	skipWithoutServers(t)
	db := &sqlDatabase{sqlServer: s, t: t, name: newName(), proxy: thirdparty.NewProxy(t, s.Address(t)), adminQuery: s.admin(t, s.Address(t), s.systemDatabase)}
	db.mustExec("CREATE DATABASE " + db.name)
	db.mustExec(fmt.Sprintf(s.createUserSQL, db.name, strings.ReplaceAll(sqlPassword, "'", "''")))
	db.adminQuery = s.admin(t, s.Address(t), db.name)
	return db
}

// newDatabaseWithTables creates a database with the given schema, whose user has all privileges.
func (s *sqlServer) newDatabaseWithTables(t *testing.T, schema string) *sqlDatabase {
	t.Helper()
	db := s.newDatabase(t)
	db.mustExec(schema)
	db.mustExec(db.byDialect("GRANT ALL ON SCHEMA public TO NAME; GRANT ALL ON ALL TABLES IN SCHEMA public TO NAME; GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO NAME",
		"GRANT ALL ON NAME.* TO NAME"))
	return db
}

func forEachSQLServer(t *testing.T, test func(t *testing.T, s *sqlServer)) {
	t.Helper()
	for _, s := range []*sqlServer{postgresServer, mariaServer} {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// byDialect returns forPostgres if s is the PostgreSQL server, and otherwise forMaria.
func (s *sqlServer) byDialect(forPostgres, forMaria string) string {
	if s == postgresServer {
		return forPostgres
	}
	return forMaria
}

// mustExec executes statements as the superuser, and returns the rows of the last one. It replaces
// the word NAME in text with db.name, which is the name of both the database and its user.
func (db *sqlDatabase) mustExec(text string) []string {
	db.t.Helper()
	rows, err := db.adminQuery(strings.ReplaceAll(text, " NAME", " "+db.name))
	if err != nil {
		db.t.Fatalf("%s: %v", text, err)
	}
	return rows
}

func (db *sqlDatabase) wantRows(query string, want ...string) {
	db.t.Helper()
	if diff := cmp.Diff(db.mustExec(query), want); diff != "" {
		db.t.Fatalf("%s (-got +want):\n%s", query, diff)
	}
}

func (db *sqlDatabase) connectionString() string {
	host, port, _ := net.SplitHostPort(db.proxy.Address)
	return fmt.Sprintf("Host=%s;Port=%s;Database=%s;Username=%[3]s;Password=%s;SSL Mode=%s", host, port, db.name, connection.Quote(sqlPassword), db.sslModeOff)
}

// options returns options that declare tables with the ID column "id". Tables whose names start
// with "log" are insert-only.
func (db *sqlDatabase) options(tables ...string) load.Options {
	o := load.Options{Task: "task", AnyTarget: true, Node: testNode()}
	o.Connection.SQLSettings = connection.SQLSettings{ConnectionString: db.connectionString(), FactoryName: db.factory}
	for _, name := range tables {
		o.Definition.Tables = append(o.Definition.Tables, etldef.Table{TableName: name, DocumentIDColumn: "id", InsertOnlyMode: strings.HasPrefix(name, "log")})
	}
	return o
}

func (db *sqlDatabase) newDestination(o load.Options) load.Destination {
	db.t.Helper()
	d, err := db.driver(o)
	must(db.t, err)
	db.t.Cleanup(d.Close)
	return d
}

// sqlOwner acts as an owner of the task, and numbers its batches.
type sqlOwner struct {
	load.Destination
	t *testing.T
	// checkpoint holds the owner's term, and the number and the position of the last batch sent.
	checkpoint load.Checkpoint
	// resume is the result of the last Begin.
	resume load.Resume
}

// newOwner returns an owner of the task with the given term, on which begin has been called.
func (db *sqlDatabase) newOwner(term uint64, o load.Options) *sqlOwner {
	db.t.Helper()
	owner := &sqlOwner{Destination: db.newDestination(o), t: db.t, checkpoint: load.Checkpoint{Term: term}}
	owner.begin()
	return owner
}

// begin calls Begin with the owner's term, as a task does when it starts and after a failure. It
// keeps the result in o.resume, and returns the position that the database has stored.
func (o *sqlOwner) begin() (position string) {
	o.t.Helper()
	var err error
	o.resume, err = o.Begin(o.t.Context(), o.checkpoint.Term)
	must(o.t, err)
	return o.resume.Position
}

// send loads changes as the next batch. position represents the task's position in the change feed
// after the batch: the destination commits this string with the rows, and does not interpret it.
func (o *sqlOwner) send(position string, changes ...load.Change) error {
	o.t.Helper()
	o.checkpoint.Number, o.checkpoint.Position = o.checkpoint.Number+1, position
	return renderAndLoad(o.t, o, o.checkpoint, changes...)
}

// sqlChange returns a change with the given rows, each written as in `orders {"total":1}`.
func sqlChange(t *testing.T, id string, rows ...string) load.Change {
	t.Helper()
	c := load.Change{ID: id, Replaces: true}
	for _, row := range rows {
		target, body, _ := strings.Cut(row, " ")
		c.Rows = append(c.Rows, newRow(t, target, body))
	}
	return c
}
