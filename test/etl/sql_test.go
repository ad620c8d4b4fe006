//nolint:thelper // the functions for each server are tests, whose own lines a failure should name
package etl_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/test/outside"
)

const sqlShop = `CREATE TABLE orders (id varchar(100) PRIMARY KEY, total int NOT NULL DEFAULT 7 CHECK (total >= 0), note varchar(5));
CREATE TABLE items (id varchar(100), product varchar(20) NOT NULL, FOREIGN KEY (id) REFERENCES orders (id));
CREATE TABLE log (n serial, id varchar(100), total int)`

func sqlOrder(t *testing.T, id string, total int) load.Change {
	t.Helper()
	return sqlChange(t, id, `Items {"Product":"tea"}`, fmt.Sprintf(`Orders {"Total":%d}`, total), fmt.Sprintf(`Log {"Total":%d}`, total))
}

func (s *sqlServer) shop(t *testing.T) (*sqlDatabase, load.Options) {
	t.Helper()
	db := s.withTables(t, sqlShop)
	return db, db.options("orders", "items", "log")
}

func wantRetryable(t *testing.T, err error, text string) {
	t.Helper()
	if _, refused := errors.AsType[*load.RefusedError](err); err == nil || refused || errors.Is(err, load.ErrFenced) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %T %v, want an error that makes the task wait, with %q", err, err, text)
	}
}

func TestSQL_ReplacesRows(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		a := db.owner(1, o)
		if a.resume != (load.Resume{Guarantee: load.ExactlyOnce}) {
			t.Errorf("Begin() of a new task = %+v, want ExactlyOnce and no position", a.resume)
		}
		must(t, a.send("1", sqlOrder(t, "o/1", 1), sqlOrder(t, "o/2", 2), sqlChange(t, `o/'3"\`, `Orders {"Note":null}`)))
		db.want("SELECT * FROM orders ORDER BY total", "o/1|1|NULL", "o/2|2|NULL", `o/'3"\|7|NULL`)
		must(t, a.send("2", sqlChange(t, "o/1", `Orders {"Total":5}`), sqlChange(t, `o/'3"\`)))
		db.want("SELECT id, total FROM orders ORDER BY id", "o/1|5", "o/2|2")
		db.want("SELECT id FROM items", "o/2")

		var revisions []load.Change
		for _, body := range []string{`{"Total":10}`, `{}`, `{"Total":12}`} {
			revisions = append(revisions, load.Change{ID: "o/2", Revision: true, Rows: []load.Row{rowOf(t, "log", body)}})
		}
		must(t, a.send("3", revisions...))
		db.want("SELECT total FROM log ORDER BY n", "1", "2", "10", "NULL", "12")

		var many []load.Change
		for i := range 20_000 {
			many = append(many, sqlChange(t, fmt.Sprint("many/", i), `Orders {"Total":1}`))
		}
		must(t, errors.Join(a.send("4", many...), a.send("5", many...), a.send("é 😀")))
		db.want("SELECT count(*) FROM orders", "20002")
		if got := db.owner(2, o).resume.Position; got != "é 😀" {
			t.Errorf("the next owner gets the position %q, want the last one sent", got)
		}
	})
}

func TestSQL_FencesFormerOwners(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		a := db.owner(1, o)
		must(t, a.send("1", sqlOrder(t, "o/1", 1)))
		// the same batch again
		wantRetryable(t, send(t, a, a.checkpoint, sqlOrder(t, "o/1", 1)), "rookery_position")
		must(t, db.owner(2, o).send("2", sqlOrder(t, "o/1", 2)))
		if err := a.send("old", sqlOrder(t, "o/1", 1)); !errors.Is(err, load.ErrFenced) {
			t.Errorf("Load by the former owner = %v, want ErrFenced", err)
		}
		if _, err := a.Begin(t.Context(), 1); !errors.Is(err, load.ErrFenced) {
			t.Errorf("Begin by the former owner = %v, want ErrFenced", err)
		}
		db.want("SELECT total FROM log ORDER BY n", "1", "2")
		db.want("SELECT term, position FROM rookery_position", "2|2")
	})
}

// Every transform finds that the table rookery_position is missing, and they race to create it.
func TestSQL_TransformsBeginConcurrently(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		var all sync.WaitGroup
		for i := range 8 {
			o.Task = fmt.Sprint("task-", i)
			d := db.open(o)
			all.Go(func() {
				if resume, err := d.Begin(t.Context(), 1); err != nil || resume.Guarantee != load.ExactlyOnce {
					t.Errorf("Begin() = %+v, %v; want ExactlyOnce", resume, err)
				}
			})
		}
		all.Wait()
	})
}

// The owner hangs inside its transaction, while it reads an attachment.
func TestSQL_TakesOverFromAFrozenOwner(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.withTables(t, "CREATE TABLE log (id text, file "+s.either("bytea", "blob")+")")
		a, frozen, thawed, done := db.owner(1, db.options("log")), make(chan struct{}), make(chan struct{}), make(chan error)
		c := sqlChange(t, "old", `log {"file":null}`)
		c.Rows[0].Blobs = map[string]load.Attachment{"file": {Open: func() (io.ReadCloser, error) {
			close(frozen)
			<-thawed
			return io.NopCloser(strings.NewReader("")), nil
		}}}
		go func() { done <- a.send("old", c) }()
		<-frozen
		b := db.open(db.options("log"))
		outside.Await(t, "the new owner begins", func() error {
			_, err := b.Begin(t.Context(), 2)
			return err
		})
		close(thawed)
		wantRetryable(t, <-done, "")
		db.want("SELECT id FROM log")
	})
}

func TestSQL_LoadsOnceWhereverAConnectionIsCut(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		a := db.owner(1, o)
		db.proxy.SetCut(outside.Cut{})
		must(t, a.send("0", sqlOrder(t, "o/1", 0)))
		turns, _ := db.proxy.SetCut(outside.Cut{After: s.commitMarker})
		wantRetryable(t, a.send("1", sqlOrder(t, "o/1", 1)), "commit")
		if got := a.begin(); got != "1" {
			t.Fatalf("after a commit whose response was lost, the position is %q, want 1", got)
		}
		want := []string{"0", "1"}
		for turn := range turns {
			position, change := fmt.Sprint(2+turn), sqlOrder(t, "o/1", 2+turn)
			db.proxy.SetCut(outside.Cut{Turn: turn + 1})
			if err := a.send(position, change); err != nil {
				wantRetryable(t, err, "")
				if db.proxy.SetCut(outside.Cut{}); a.begin() != position {
					must(t, a.send(position, change))
				}
			}
			want = append(want, position)
		}
		db.want("SELECT total FROM log ORDER BY n", want...)
	})
}

func TestSQL_RetriesErrorsNotCausedByDocuments(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		a, order := db.owner(1, o), sqlOrder(t, "o/1", 1)
		db.proxy.SetDown(true)
		db.proxy.SetDown(false)
		must(t, a.send("1")) // an idle connection was dropped
		db.proxy.SetDown(true)
		wantRetryable(t, a.send("2", order), "connect to 127.0.0.1")
		db.proxy.SetDown(false)
		a.begin()
		db.proxy.SetDown(true)
		db.proxy.SetDown(false)
		db.run("UPDATE rookery_position SET position = 'older'")
		wantRetryable(t, a.send("2", order), "has changed since the last batch")
		db.run("UPDATE rookery_position SET position = '1'")

		f := func(breaks, repairs, text string) {
			t.Helper()
			a.begin()
			db.run(breaks)
			wantRetryable(t, a.send("2", order), text)
			db.run(repairs)
		}
		f("ALTER TABLE log RENAME TO gone", "ALTER TABLE gone RENAME TO log", "does not exist")
		f("ALTER TABLE log RENAME COLUMN id TO doc", "ALTER TABLE log RENAME COLUMN doc TO id", "for the document ID")
		if s == postgresServer { // MariaDB applies the change only to new connections
			f("REVOKE INSERT ON log FROM NAME", "GRANT INSERT ON log TO NAME", "permission denied")
		}
		o.Definition.CommandTimeout = new(1)
		shortTimeout := db.open(o)
		outside.Await(t, "the task begins", func() error {
			_, err := shortTimeout.Begin(t.Context(), 1)
			return err
		})
		db.run(s.either("BEGIN; LOCK TABLE log", "LOCK TABLES log WRITE"))
		if err := send(t, shortTimeout, load.Checkpoint{Term: 1, Number: 1}, order); !errors.As(err, new(*load.BusyError)) {
			t.Errorf("Load blocked by a lock = %v, want a BusyError", err)
		}
		db.run(s.either("ROLLBACK", "UNLOCK TABLES"))
		if a.begin() != "1" {
			t.Errorf("the position has moved to %q, want 1", a.resume.Position)
		}
		must(t, a.send("2", order))
		db.want("SELECT total FROM log", "1")
	})
}

func TestSQL_RefusesDocuments(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.shop(t)
		a := db.owner(1, o)
		// wantsDocumentNamed is true if the error must identify the document.
		f := func(named bool, text string, rows ...string) {
			t.Helper()
			err := a.send("bad", sqlChange(t, "o/1", `Orders {"Total":1,"Note":"a\nb"}`), sqlChange(t, "o/2", rows...), sqlOrder(t, "o/3", 3))
			refused, ok := errors.AsType[*load.RefusedError](err)
			if !ok || !strings.Contains(err.Error(), text) || refused.Loaded {
				t.Fatalf("%s: got %v, want a refusal with %q", rows, err, text)
			}
			if got := slices.Collect(maps.Keys(refused.Changes)); (named || got != nil) && !slices.Equal(got, []int{1}) {
				t.Errorf("%s: the changes %v are refused, want only change 1", rows, got)
			}
		}
		byLine := s == postgresServer
		f(byLine, "too long", `Orders {"Total":1,"Note":"more than five"}`)
		f(byLine, "too long", `Orders {"Total":1,"Note":"x\nCOPY orders, line 1"}`)
		f(byLine, "null", `Orders {"Total":null,"Note":""}`)
		f(byLine, "total", `Orders {"Total":"many"}`)
		f(byLine, "total", `Orders {"Total":"12 eggs"}`)
		f(byLine, "range", `Orders {"Total":1e12}`)
		f(byLine, "orders", `Orders {"Total":-1}`)
		f(byLine, "uplicate", `Orders {}`, `Orders {}`)
		f(byLine, "product", `Orders {}`, `Items {}`)
		f(false, "foreign key", `Items {"Product":"tea"}`)
		f(true, "takes integers", `Orders {"Total":1.5}`)
		f(true, `did you mean "total"?`, `Orders {"Totl":1}`)
		f(true, "has no column", "Orders {\"x\\\"`) VALUES (1); DROP TABLE log; --\":1}")
		db.want("SELECT count(*) FROM orders", "0")
		db.want("SELECT position FROM rookery_position", "")
		must(t, a.send("good", sqlOrder(t, "o/1", 1)))
	})
}

func TestSQL_WritesValuesWithoutLoss(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.withTables(t, "CREATE TABLE v (id text)")
		a := db.owner(1, db.options("v"))
		f := func(typ, value, want string) {
			t.Helper()
			db.run("ALTER TABLE v ADD c " + typ)
			must(t, a.send("", sqlChange(t, "1", `v {"c":`+value+`}`)))
			db.want("SELECT c FROM v", want)
			db.run("ALTER TABLE v DROP c")
		}
		f("text", `"tab\t line\r\n \\N \\. 'é' 😀"`, "tab\t line\r\n \\N \\. 'é' 😀")
		f("text", `""`, "")
		f("text", `null`, "NULL")
		f("text", `true`, "true")
		f("text", `"2024-02-29T23:30:00.1234567Z"`, "2024-02-29T23:30:00.1234567Z")
		f("text", `{"a":[1,"\\\n"]}`, `{"a":[1,"\\\n"]}`)
		f("json", `[["\\"]]`, `[["\\"]]`)
		f("bigint", `9223372036854775807`, "9223372036854775807")
		f("int", `5.0`, "5")
		f("decimal(40,10)", `123456789012345678901234567890.0123456789`, "123456789012345678901234567890.0123456789")
		f("decimal(30,0)", `-1.5e21`, "-1500000000000000000000")
		f("double precision", `0.1`, "0.1")
		f("boolean", `true`, s.either("t", "1"))
		f("date", `"2024-02-29T23:30:00.0000000-05:00"`, "2024-02-29")
		f("time", `"10:30:00"`, "10:30:00")
		plain, zoned := s.either("timestamp", "datetime(6)"), s.either("timestamptz", "timestamp(6)")
		f(plain, `"2024-02-29T23:30:00.1234561-05:00"`, "2024-03-01 04:30:00.123456")
		f(plain, `"9999-12-31T23:59:59.9999999"`, "9999-12-31 23:59:59.999999")
		f(zoned, `"2024-02-29T23:30:00.1234561"`, "2024-02-29 23:30:00.123456"+s.either("+00", ""))
		f(s.either("bytea", "blob"), `"a\\b"`, s.either(`\x615c62`, `a\b`))
		if s == postgresServer {
			f("text[]", `["a,b","\"\\",null,"NULL"]`, `{"a,b","\"\\",NULL,"NULL"}`)
			f("int[][]", `[[1,2],[3,4]]`, `{{1,2},{3,4}}`)
			f("jsonb[]", `[{"a":1}]`, `{"{\"a\": 1}"}`)
		} else {
			f("text", `"a\u0000b"`, "a\x00b")
			f("bit(1)", `true`, "\x01")
			f("bigint unsigned", `18446744073709551615`, "18446744073709551615")
		}
	})
}

func TestSQL_SendsAttachments(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.withTables(t, "CREATE TABLE files (id text, content "+s.either("bytea", "longblob")+")")
		a := db.owner(1, db.options("files"))
		f := func(content string, openErr error) error {
			c := sqlChange(t, "1", `files {"content":null}`)
			c.Rows[0].Blobs = map[string]load.Attachment{"content": {Size: int64(len(content)), Open: func() (io.ReadCloser, error) {
				return io.NopCloser(strings.NewReader(content)), openErr
			}}}
			return a.send("", c)
		}
		must(t, f("", nil))
		db.want("SELECT length(content) FROM files", "0")
		must(t, f(strings.Repeat("\x00\xff\\\n", 750_000), nil))
		if err := f("x", load.ErrChanged); !errors.Is(err, load.ErrChanged) {
			t.Errorf("Load with a deleted attachment = %v, want ErrChanged", err)
		}
		db.want("SELECT id FROM files WHERE content = "+s.either("decode(repeat('00ff5c0a', 750000), 'hex')", "repeat(x'00ff5c0a', 750000)"), "1")
		if err := f(strings.Repeat("x", 5<<20), nil); (s == mariaServer) != errors.As(err, new(*load.RefusedError)) {
			t.Errorf("Load of more than max_allowed_packet = %v, want a refusal only from MariaDB", err)
		}
	})
}

func TestSQL_ComparesIDsLikeDocumentIDs(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.withTables(t, s.either("CREATE EXTENSION citext; CREATE TABLE v (id citext, n int)", "CREATE TABLE v (id varchar(99), n int, KEY (id))"))
		a := db.owner(1, db.options("v"))
		for n, id := range []string{"users/Ann", "café", "😀", "USERS/ann", "cafe", "😎"} {
			must(t, a.send("", sqlChange(t, id, fmt.Sprintf(`v {"n":%d}`, n))))
		}
		db.want("SELECT id FROM v ORDER BY n", "café", "😀", "USERS/ann", "cafe", "😎")
	})
}

func TestSQL_KeepsQuotedNames(t *testing.T) {
	eachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.withTables(t, s.either(
			`CREATE SCHEMA NAME AUTHORIZATION NAME; CREATE TABLE NAME."Or ders" (id text, "Select" int, "a""?" int); ALTER TABLE NAME."Or ders" OWNER TO NAME`,
			"CREATE TABLE `Or ders` (id text, `Select` int, `a\"?` int)"))
		o := db.options(db.name + ".Or ders")
		o.Definition.QuoteTables = true
		c := load.Change{ID: "1", Replaces: true, Rows: []load.Row{rowOf(t, "or ders", `{"Select":1,"a\"?":2}`)}}
		must(t, db.owner(1, o).send("", c))
		db.want("SELECT * FROM NAME."+s.either(`"Or ders"`, "`Or ders`"), "1|1|2")
	})
}
