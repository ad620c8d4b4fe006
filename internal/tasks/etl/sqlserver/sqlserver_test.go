package sqlserver

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql/sqltest"
)

var update = flag.Bool("update", false, "rewrite the goldens")

const baseConnectionString = "Server=db;User ID=u;"

func TestRender_MatchesGolden(t *testing.T) {
	sqltest.WantGolden(t, New, sqltest.Options(baseConnectionString), *update)
}

// Each case is a row, the number of its copies in the batch, and the expected number of INSERT
// statements. The three cases exceed the limits on rows, parameters and bytes of a statement, in
// that order.
func TestRender_RespectsServerLimits(t *testing.T) {
	check := func(row string, count, want int) {
		t.Helper()
		b := &load.Batch{}
		for i := range count {
			b.Changes = append(b.Changes, sqltest.Change(t, fmt.Sprint(i), row))
		}
		text := sqltest.Steps(t, New, sqltest.Options(baseConnectionString), b)
		if got := strings.Count(text, "INSERT"); got != want ||
			// "(@p" occurs once per inserted row and once per DELETE.
			strings.Count(text, "(@p") != count+strings.Count(text, "DELETE") || strings.Contains(text, "@p2001") {
			t.Errorf("%d rows %.30s make %d inserts, want %d that have all rows and at most 2000 parameters each", count, row, got, want)
		}
	}
	check(`Orders {}`, 1001, 2)
	check(`Orders {"a":1,"b":2,"c":3}`, 1001, 3)
	check(`Orders {"a":"`+strings.Repeat("x", 400_000)+`"}`, 3, 2)
}

func TestSyntax_ParsesConnectionStrings(t *testing.T) {
	o := load.Options{}
	check := func(text, want string) {
		t.Helper()
		o.Connection.ConnectionString = text
		sqltest.WantSettings(t, &syntax, o, want)
	}
	check("Server=tcp:db,1444;Initial Catalog=dw;User ID=etl;Password=p;MultipleActiveResultSets=False;Connection Timeout=30", "[db:1444] dw etl p verify-full")
	check(`Data Source=.\SQLEXPRESS;Failover Partner=b;UID=u;TrustServerCertificate=True`, `[localhost\SQLEXPRESS b:1433]  u  require`)
	check("sqlserver://u:p@db:1444?database=dw&encrypt=false", "[db:1444] dw u p prefer")
	check(baseConnectionString+"Encrypt=Strict;TrustServerCertificate=True", "[db:1433]  u  verify-full")
	check("Server=db;Trusted_Connection=True", "does not log in as itself")
	check(baseConnectionString+"Authentication=Active Directory Managed Identity", "Entra ID is not supported")
	check(baseConnectionString+`Server=np:\\.\pipe\sql`, "other than TCP")
	check(baseConnectionString+`Server=(localdb)\v11`, "sockets and pipes")
	check(baseConnectionString+"AttachDbFilename=a.mdf", "cannot use files")
	o.Connection.FactoryName = "System.Data.SqlClient"
	check(baseConnectionString, "[db:1433]  u  prefer")
	o.RequireTLS = true
	check(baseConnectionString, "[db:1433]  u  verify-full")
	check(baseConnectionString+"Encrypt=False", "AllowEtlOnNonEncryptedChannel")
}

// fakeServer records statements, and replies to them based on their prefix. It opens no socket.
type fakeServer struct {
	mu       sync.Mutex
	replies  map[string]reply
	received []string
}

// newFakeServer returns a fake server and a destination that connects to it through an in-memory
// pipe. extraSettings is appended to the connection string, and the task has only the table Orders.
//
// The initial replies describe the columns of any table, a task row with the position "stored" and
// term 8, and the server's version and account. Any other statement affects one row and returns no
// rows.
func newFakeServer(t *testing.T, extraSettings string) (*fakeServer, load.Destination) {
	t.Helper()
	s := &fakeServer{replies: map[string]reply{
		"SELECT name": {
			rows: [][]string{{"Id", "nvarchar", "0"}, {"At", "datetime", "3"}, {"Paid", "bit", "0"}, {"Total", "decimal", "2"}, {"File", "varbinary", "0"}},
		},
		"SELECT position": {rows: [][]string{{"stored"}}},
		"SELECT term":     {rows: [][]string{{"8"}}},
		"SELECT N'SQL":    {rows: [][]string{{"SQL Server 16.0", "[etl]"}}},
	}}
	o := sqltest.Options(baseConnectionString + extraSettings)
	o.Definition.Tables = o.Definition.Tables[:1]
	o.Policy = egress.Policy{
		Resolve: func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil
		},
		Connect: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go serve(server, s.respond)
			return client, nil
		},
	}
	d, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return s, d
}

func (s *fakeServer) respond(statement string) reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = append(s.received, statement)
	for prefix, r := range s.replies {
		if strings.HasPrefix(statement, prefix) {
			return r
		}
	}
	return reply{count: 1}
}

// setReply sets the reply for a prefix, and returns the statements received since the previous
// call.
func (s *fakeServer) setReply(prefix string, r reply) (seen []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies[prefix], seen, s.received = r, s.received, nil
	return seen
}

// The comparison skips the first two statements of Load, which test the connection and read the
// table's columns.
//
// The server errors that blame a row are 2628 (string too long), 515 (null not allowed) and 50000
// (raised by a trigger). 1205 (deadlock), 208 (no such table) and 229 (permission denied) do not.
// Finally, the update of the position matches no row, and the fake server reports term 8 to this
// owner of term 7.
func TestLoad_SendsStatementsAndClassifiesErrors(t *testing.T) {
	s, d := newFakeServer(t, "Encrypt=False")
	if resume, err := d.Begin(t.Context(), 7); err != nil || resume != (load.Resume{Position: "stored", Guarantee: load.ExactlyOnce}) {
		t.Fatalf("Begin() = %+v, %v; want the stored position and ExactlyOnce", resume, err)
	}
	c := sqltest.Change(t, "é/1", `Orders {"At":"2024-02-29T23:30:00.1234567Z","Paid":true,"Total":1e21,"File":null}`,
		`Orders {"At":null,"Paid":false,"Total":0.10,"File":null}`)
	c.Rows[0].Blobs = map[string]load.Attachment{
		"File": {Size: 2, Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("\x00\xff")), nil }},
	}
	r, _ := d.Render(&load.Batch{Changes: []load.Change{c}})
	loadWithReply := func(prefix string, response reply) error {
		s.setReply(prefix, response)
		return d.Load(t.Context(), r, load.Checkpoint{Term: 7, Number: 1, Position: "p"})
	}
	if err := loadWithReply("INSERT", reply{count: 2}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(s.setReply("INSERT", reply{})[2:], []string{
		"BEGIN TRANSACTION",
		"UPDATE rookery_position SET batch = @p1, position = @p2 WHERE task = @p3 AND term = @p4 AND batch < @p5 <- 1 'p' 'task' 7 1",
		"DELETE FROM [Orders] WHERE [Id] IN (@p1) <- 'é/1'",
		"INSERT INTO [Orders] ([Id], [At], [Paid], [Total], [File]) VALUES (@p1, @p2, @p3, @p4, @p5), (@p6, NULL, @p7, @p8, NULL) <- " +
			"'é/1' '2024-02-29T23:30:00.123' 1 '1000000000000000000000' 0x00ff 'é/1' 0 '0.10'",
		"COMMIT TRANSACTION",
	}); diff != "" {
		t.Errorf("statements (-got +want):\n%s", diff)
	}
	for number, wantRefused := range map[int32]bool{2628: true, 515: true, 50000: true, 1205: false, 208: false, 229: false} {
		if err := loadWithReply("INSERT", reply{errorNumber: number}); err == nil || errors.As(err, new(*load.RefusedError)) != wantRefused {
			t.Errorf("server error %d: Load() = %T %v, want a RefusedError only for a bad row", number, err, err)
		}
		if seen := s.setReply("INSERT", reply{}); !strings.Contains(seen[len(seen)-1], "ROLLBACK") {
			t.Errorf("server error %d is followed by %q, want a ROLLBACK", number, seen[len(seen)-1])
		}
	}
	if err := loadWithReply("UPDATE", reply{}); !errors.Is(err, load.ErrFenced) {
		t.Errorf("Load() after a later term has claimed the row = %v, want ErrFenced", err)
	}
}

// The first server denies DELETE (error 229), and returns no rows for the query that looks for an
// index on the ID column. The second connection string lacks Encrypt=False, and so requires TLS,
// which the fake server does not support.
func TestCheck_ReportsMissingPrivilegeAndRequiresTLS(t *testing.T) {
	s, d := newFakeServer(t, "Encrypt=False")
	s.setReply("DELETE", reply{errorNumber: 229})
	r := d.Check(t.Context())
	if r.Server != "SQL Server 16.0" || len(r.Missing) != 1 ||
		!strings.Contains(r.Missing[0], "GRANT DELETE ON [Orders] TO [etl]") ||
		!strings.Contains(r.Note, "CREATE INDEX") {
		t.Errorf("Check() = %+v, want the missing DELETE privilege and a note about the index", r)
	}
	if _, d := newFakeServer(t, ""); !strings.Contains(d.Check(t.Context()).Error, "does not support encryption") {
		t.Error("Check() logged in without TLS by default, want an error")
	}
}
