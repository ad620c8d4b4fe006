//nolint:thelper // the functions for each server are tests; failures should point at their lines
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
	"github.com/rookerydb/rookery/test/thirdparty"
)

// shopSchema has a parent table, a child table with a foreign key, and the table log. The task only
// inserts into log, so its rows show how often each change was loaded.
const shopSchema = `CREATE TABLE orders (id varchar(100) PRIMARY KEY, total int NOT NULL DEFAULT 7 CHECK (total >= 0), note varchar(5));
CREATE TABLE items (id varchar(100), product varchar(20) NOT NULL, FOREIGN KEY (id) REFERENCES orders (id));
CREATE TABLE log (n serial, id varchar(100), total int)`

// shopOrderChange returns a change that loads one row into each table of shopSchema.
func shopOrderChange(t *testing.T, id string, total int) load.Change {
	t.Helper()
	return sqlChange(t, id, `Items {"Product":"tea"}`, fmt.Sprintf(`Orders {"Total":%d}`, total), fmt.Sprintf(`Log {"Total":%d}`, total))
}

// newShop creates a database with shopSchema, and returns it with options that declare its tables.
func (s *sqlServer) newShop(t *testing.T) (*sqlDatabase, load.Options) {
	t.Helper()
	db := s.newDatabaseWithTables(t, shopSchema)
	return db, db.options("orders", "items", "log")
}

// wantRetryable checks that err contains text, and is an error after which the task would wait and
// retry: neither a refusal of documents nor load.ErrFenced.
func wantRetryable(t *testing.T, err error, text string) {
	t.Helper()
	if _, refused := errors.AsType[*load.RefusedError](err); err == nil || refused || errors.Is(err, load.ErrFenced) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %T %v, want an error that makes the task wait, with %q", err, err, text)
	}
}

// A change replaces the rows of its document in all tables but the insert-only log, and a change
// without rows deletes them. Omitted columns get their defaults, and IDs may contain quotes and
// backslashes. Each revision of a document adds its own row. A large batch can be sent twice
// without duplicating rows, and the position may be any Unicode text.
func TestSQL_ReplacesRows(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		owner := db.newOwner(1, o)
		if owner.resume != (load.Resume{Guarantee: load.ExactlyOnce}) {
			t.Errorf("Begin() of a new task = %+v, want ExactlyOnce and no position", owner.resume)
		}
		must(t, owner.send("1", shopOrderChange(t, "o/1", 1), shopOrderChange(t, "o/2", 2), sqlChange(t, `o/'3"\`, `Orders {"Note":null}`)))
		db.wantRows("SELECT * FROM orders ORDER BY total", "o/1|1|NULL", "o/2|2|NULL", `o/'3"\|7|NULL`)
		must(t, owner.send("2", sqlChange(t, "o/1", `Orders {"Total":5}`), sqlChange(t, `o/'3"\`)))
		db.wantRows("SELECT id, total FROM orders ORDER BY id", "o/1|5", "o/2|2")
		db.wantRows("SELECT id FROM items", "o/2")

		var revisions []load.Change
		for _, body := range []string{`{"Total":10}`, `{}`, `{"Total":12}`} {
			revisions = append(revisions, load.Change{ID: "o/2", Revision: true, Rows: []load.Row{newRow(t, "log", body)}})
		}
		must(t, owner.send("3", revisions...))
		db.wantRows("SELECT total FROM log ORDER BY n", "1", "2", "10", "NULL", "12")

		var many []load.Change
		for i := range 20_000 {
			many = append(many, sqlChange(t, fmt.Sprint("many/", i), `Orders {"Total":1}`))
		}
		must(t, errors.Join(owner.send("4", many...), owner.send("5", many...), owner.send("é 😀")))
		db.wantRows("SELECT count(*) FROM orders", "20002")
		if got := db.newOwner(2, o).resume.Position; got != "é 😀" {
			t.Errorf("the next owner gets the position %q, want the last one sent", got)
		}
	})
}

func TestSQL_FencesFormerOwners(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		owner := db.newOwner(1, o)
		must(t, owner.send("1", shopOrderChange(t, "o/1", 1)))
		// Loading the same batch again is rejected, because its number is already in the position
		// table, rookery_position.
		wantRetryable(t, renderAndLoad(t, owner, owner.checkpoint, shopOrderChange(t, "o/1", 1)), "rookery_position")
		must(t, db.newOwner(2, o).send("2", shopOrderChange(t, "o/1", 2)))
		if err := owner.send("old", shopOrderChange(t, "o/1", 1)); !errors.Is(err, load.ErrFenced) {
			t.Errorf("Load by the former owner = %v, want ErrFenced", err)
		}
		if _, err := owner.Begin(t.Context(), 1); !errors.Is(err, load.ErrFenced) {
			t.Errorf("Begin by the former owner = %v, want ErrFenced", err)
		}
		db.wantRows("SELECT total FROM log ORDER BY n", "1", "2")
		db.wantRows("SELECT term, position FROM rookery_position", "2|2")
	})
}

// Eight destinations, like the transforms of a task, begin at the same time. Each finds that the
// table rookery_position is missing, and they race to create it.
func TestSQL_TransformsBeginConcurrently(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		var wg sync.WaitGroup
		for i := range 8 {
			o.Task = fmt.Sprint("task-", i)
			d := db.newDestination(o)
			wg.Go(func() {
				if resume, err := d.Begin(t.Context(), 1); err != nil || resume.Guarantee != load.ExactlyOnce {
					t.Errorf("Begin() = %+v, %v; want ExactlyOnce", resume, err)
				}
			})
		}
		wg.Wait()
	})
}

// The owner hangs inside its transaction, while it reads an attachment. A new owner can begin
// nevertheless, and the former owner's batch then fails and leaves no row.
func TestSQL_TakesOverFromAFrozenOwner(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabaseWithTables(t, "CREATE TABLE log (id text, file "+s.byDialect("bytea", "blob")+")")
		owner, frozen, thawed, done := db.newOwner(1, db.options("log")), make(chan struct{}), make(chan struct{}), make(chan error)
		c := sqlChange(t, "old", `log {"file":null}`)
		c.Rows[0].Blobs = map[string]load.Attachment{"file": {Open: func() (io.ReadCloser, error) {
			close(frozen)
			<-thawed
			return io.NopCloser(strings.NewReader("")), nil
		}}}
		go func() { done <- owner.send("old", c) }()
		<-frozen
		successor := db.newDestination(db.options("log"))
		thirdparty.Await(t, "the new owner begins", func() error {
			_, err := successor.Begin(t.Context(), 2)
			return err
		})
		close(thawed)
		wantRetryable(t, <-done, "")
		db.wantRows("SELECT id FROM log")
	})
}

// The test first drops the response to a COMMIT. It then cuts the connection in each turn of a
// batch, where a turn is one request or one response (see thirdparty.Cut). The number of turns
// comes from the undisturbed batch "0", for which the following SetCut returns the count.
//
// After a failure the test does what the task does: it calls Begin, and sends the batch again
// unless its position was stored. The table log must have each batch exactly once.
func TestSQL_LoadsOnceWhereverAConnectionIsCut(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		owner := db.newOwner(1, o)
		db.proxy.SetCut(thirdparty.Cut{})
		must(t, owner.send("0", shopOrderChange(t, "o/1", 0)))
		turns, _ := db.proxy.SetCut(thirdparty.Cut{AfterRequest: s.commitMarker})
		wantRetryable(t, owner.send("1", shopOrderChange(t, "o/1", 1)), "commit")
		if got := owner.begin(); got != "1" {
			t.Fatalf("after a commit whose response was lost, the position is %q, want 1", got)
		}
		want := []string{"0", "1"}
		for turn := range turns {
			position, change := fmt.Sprint(2+turn), shopOrderChange(t, "o/1", 2+turn)
			db.proxy.SetCut(thirdparty.Cut{Turn: turn + 1})
			if err := owner.send(position, change); err != nil {
				wantRetryable(t, err, "")
				if db.proxy.SetCut(thirdparty.Cut{}); owner.begin() != position {
					must(t, owner.send(position, change))
				}
			}
			want = append(want, position)
		}
		db.wantRows("SELECT total FROM log ORDER BY n", want...)
	})
}

// An outage, a stored position that has changed between two batches, a missing table, column or
// privilege, and a lock timeout all make the task retry. None of them refuses a document or moves
// the position. Starting and ending an outage at once only drops the idle connection.
func TestSQL_RetriesErrorsNotCausedByDocuments(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		owner, order := db.newOwner(1, o), shopOrderChange(t, "o/1", 1)
		db.proxy.SetDown(true)
		db.proxy.SetDown(false)
		must(t, owner.send("1")) // succeeds, although the idle connection was dropped
		db.proxy.SetDown(true)
		wantRetryable(t, owner.send("2", order), "connect to 127.0.0.1")
		db.proxy.SetDown(false)
		owner.begin()
		db.proxy.SetDown(true)
		db.proxy.SetDown(false)
		db.mustExec("UPDATE rookery_position SET position = 'older'")
		wantRetryable(t, owner.send("2", order), "has changed since the last batch")
		db.mustExec("UPDATE rookery_position SET position = '1'")

		wantRetryableAfter := func(breakSQL, repairSQL, text string) {
			t.Helper()
			owner.begin()
			db.mustExec(breakSQL)
			wantRetryable(t, owner.send("2", order), text)
			db.mustExec(repairSQL)
		}
		wantRetryableAfter("ALTER TABLE log RENAME TO gone", "ALTER TABLE gone RENAME TO log", "does not exist")
		wantRetryableAfter("ALTER TABLE log RENAME COLUMN id TO doc", "ALTER TABLE log RENAME COLUMN doc TO id", "for the document ID")
		if s == postgresServer { // not on MariaDB, which applies a change of privileges only to new connections
			wantRetryableAfter("REVOKE INSERT ON log FROM NAME", "GRANT INSERT ON log TO NAME", "permission denied")
		}
		o.Definition.CommandTimeout = new(1)
		shortTimeout := db.newDestination(o)
		thirdparty.Await(t, "the task begins", func() error {
			_, err := shortTimeout.Begin(t.Context(), 1)
			return err
		})
		db.mustExec(s.byDialect("BEGIN; LOCK TABLE log", "LOCK TABLES log WRITE"))
		if err := renderAndLoad(t, shortTimeout, load.Checkpoint{Term: 1, Number: 1}, order); !errors.As(err, new(*load.BusyError)) {
			t.Errorf("Load blocked by a lock = %v, want a BusyError", err)
		}
		db.mustExec(s.byDialect("ROLLBACK", "UNLOCK TABLES"))
		if owner.begin() != "1" {
			t.Errorf("the position has moved to %q, want 1", owner.resume.Position)
		}
		must(t, owner.send("2", order))
		db.wantRows("SELECT total FROM log", "1")
	})
}

func TestSQL_RefusesDocuments(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db, o := s.newShop(t)
		owner := db.newOwner(1, o)
		// wantRejected sends a batch of three changes, of which the second (index 1) has the given
		// rows, and expects a refusal whose message contains text. If mustNameDocument is false,
		// the refusal may omit which change is at fault. That is the case for the errors that
		// MariaDB reports, whereas PostgreSQL names the failing row.
		wantRejected := func(mustNameDocument bool, text string, rows ...string) {
			t.Helper()
			err := owner.send("bad", sqlChange(t, "o/1", `Orders {"Total":1,"Note":"a\nb"}`), sqlChange(t, "o/2", rows...), shopOrderChange(t, "o/3", 3))
			refused, ok := errors.AsType[*load.RefusedError](err)
			if !ok || !strings.Contains(err.Error(), text) || refused.OthersLoaded {
				t.Fatalf("%s: got %v, want a refusal with %q", rows, err, text)
			}
			if got := slices.Collect(maps.Keys(refused.Changes)); (mustNameDocument || got != nil) && !slices.Equal(got, []int{1}) {
				t.Errorf("%s: the changes %v are refused, want only change 1", rows, got)
			}
		}
		serverNamesRow := s == postgresServer
		wantRejected(serverNamesRow, "too long", `Orders {"Total":1,"Note":"more than five"}`)
		wantRejected(serverNamesRow, "too long", `Orders {"Total":1,"Note":"x\nCOPY orders, line 1"}`)
		wantRejected(serverNamesRow, "null", `Orders {"Total":null,"Note":""}`)
		wantRejected(serverNamesRow, "total", `Orders {"Total":"many"}`)
		wantRejected(serverNamesRow, "total", `Orders {"Total":"12 eggs"}`)
		wantRejected(serverNamesRow, "range", `Orders {"Total":1e12}`)
		wantRejected(serverNamesRow, "orders", `Orders {"Total":-1}`)
		wantRejected(serverNamesRow, "uplicate", `Orders {}`, `Orders {}`) // "duplicate" or "Duplicate"
		wantRejected(serverNamesRow, "product", `Orders {}`, `Items {}`)
		wantRejected(false, "foreign key", `Items {"Product":"tea"}`)
		wantRejected(true, "takes integers", `Orders {"Total":1.5}`)
		wantRejected(true, `did you mean "total"?`, `Orders {"Totl":1}`)
		wantRejected(true, "has no column", "Orders {\"x\\\"`) VALUES (1); DROP TABLE log; --\":1}")
		db.wantRows("SELECT count(*) FROM orders", "0")
		db.wantRows("SELECT position FROM rookery_position", "")
		must(t, owner.send("good", shopOrderChange(t, "o/1", 1)))
	})
}

// Each case gives the type of a column, a JSON value, and the text that a SELECT then returns.
// Values keep all the precision that their column can hold, and timestamps are converted to UTC.
func TestSQL_WritesValuesWithoutLoss(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabaseWithTables(t, "CREATE TABLE v (id text)")
		owner := db.newOwner(1, db.options("v"))
		wantStored := func(typ, value, want string) {
			t.Helper()
			db.mustExec("ALTER TABLE v ADD c " + typ)
			must(t, owner.send("", sqlChange(t, "1", `v {"c":`+value+`}`)))
			db.wantRows("SELECT c FROM v", want)
			db.mustExec("ALTER TABLE v DROP c")
		}
		wantStored("text", `"tab\t line\r\n \\N \\. 'é' 😀"`, "tab\t line\r\n \\N \\. 'é' 😀")
		wantStored("text", `""`, "")
		wantStored("text", `null`, "NULL")
		wantStored("text", `true`, "true")
		wantStored("text", `"2024-02-29T23:30:00.1234567Z"`, "2024-02-29T23:30:00.1234567Z")
		wantStored("text", `{"a":[1,"\\\n"]}`, `{"a":[1,"\\\n"]}`)
		wantStored("json", `[["\\"]]`, `[["\\"]]`)
		wantStored("bigint", `9223372036854775807`, "9223372036854775807")
		wantStored("int", `5.0`, "5")
		wantStored("decimal(40,10)", `123456789012345678901234567890.0123456789`, "123456789012345678901234567890.0123456789")
		wantStored("decimal(30,0)", `-1.5e21`, "-1500000000000000000000")
		wantStored("double precision", `0.1`, "0.1")
		wantStored("boolean", `true`, s.byDialect("t", "1"))
		wantStored("date", `"2024-02-29T23:30:00.0000000-05:00"`, "2024-02-29")
		wantStored("time", `"10:30:00"`, "10:30:00")
		plain, zoned := s.byDialect("timestamp", "datetime(6)"), s.byDialect("timestamptz", "timestamp(6)")
		wantStored(plain, `"2024-02-29T23:30:00.1234561-05:00"`, "2024-03-01 04:30:00.123456")
		wantStored(plain, `"9999-12-31T23:59:59.9999999"`, "9999-12-31 23:59:59.999999")
		wantStored(zoned, `"2024-02-29T23:30:00.1234561"`, "2024-02-29 23:30:00.123456"+s.byDialect("+00", ""))
		wantStored(s.byDialect("bytea", "blob"), `"a\\b"`, s.byDialect(`\x615c62`, `a\b`))
		if s == postgresServer {
			wantStored("text[]", `["a,b","\"\\",null,"NULL"]`, `{"a,b","\"\\",NULL,"NULL"}`)
			wantStored("int[][]", `[[1,2],[3,4]]`, `{{1,2},{3,4}}`)
			wantStored("jsonb[]", `[{"a":1}]`, `{"{\"a\": 1}"}`)
		} else {
			wantStored("text", `"a\u0000b"`, "a\x00b")
			wantStored("bit(1)", `true`, "\x01")
			wantStored("bigint unsigned", `18446744073709551615`, "18446744073709551615")
		}
	})
}

func TestSQL_SendsAttachments(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabaseWithTables(t, "CREATE TABLE files (id text, content "+s.byDialect("bytea", "longblob")+")")
		owner := db.newOwner(1, db.options("files"))
		sendAttachment := func(content string, openErr error) error {
			c := sqlChange(t, "1", `files {"content":null}`)
			c.Rows[0].Blobs = map[string]load.Attachment{"content": {Size: int64(len(content)), Open: func() (io.ReadCloser, error) {
				return io.NopCloser(strings.NewReader(content)), openErr
			}}}
			return owner.send("", c)
		}
		must(t, sendAttachment("", nil))
		db.wantRows("SELECT length(content) FROM files", "0")
		must(t, sendAttachment(strings.Repeat("\x00\xff\\\n", 750_000), nil))
		if err := sendAttachment("x", load.ErrAttachmentChanged); !errors.Is(err, load.ErrAttachmentChanged) {
			t.Errorf("Load with a deleted attachment = %v, want ErrChanged", err)
		}
		db.wantRows("SELECT id FROM files WHERE content = "+s.byDialect("decode(repeat('00ff5c0a', 750000), 'hex')", "repeat(x'00ff5c0a', 750000)"), "1")
		if err := sendAttachment(strings.Repeat("x", 5<<20), nil); (s == mariaServer) != errors.As(err, new(*load.RefusedError)) {
			t.Errorf("Load of more than max_allowed_packet = %v, want a refusal only from MariaDB", err)
		}
	})
}

// Like document IDs, the IDs of rows are equal if they differ only in case: "USERS/ann" replaces
// "users/Ann". IDs that differ in an accent or an emoji are distinct, even if the collation of the
// column treats them as equal.
func TestSQL_MatchesIDsIgnoringCaseButNotAccents(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabaseWithTables(t, s.byDialect("CREATE EXTENSION citext; CREATE TABLE v (id citext, n int)", "CREATE TABLE v (id varchar(99), n int, KEY (id))"))
		owner := db.newOwner(1, db.options("v"))
		for n, id := range []string{"users/Ann", "café", "😀", "USERS/ann", "cafe", "😎"} {
			must(t, owner.send("", sqlChange(t, id, fmt.Sprintf(`v {"n":%d}`, n))))
		}
		db.wantRows("SELECT id FROM v ORDER BY n", "café", "😀", "USERS/ann", "cafe", "😎")
	})
}

func TestSQL_KeepsQuotedNames(t *testing.T) {
	forEachSQLServer(t, func(t *testing.T, s *sqlServer) {
		db := s.newDatabaseWithTables(t, s.byDialect(
			`CREATE SCHEMA NAME AUTHORIZATION NAME; CREATE TABLE NAME."Or ders" (id text, "Select" int, "a""?" int); ALTER TABLE NAME."Or ders" OWNER TO NAME`,
			"CREATE TABLE `Or ders` (id text, `Select` int, `a\"?` int)"))
		o := db.options(db.name + ".Or ders")
		o.Definition.QuoteTables = true
		c := load.Change{ID: "1", Replaces: true, Rows: []load.Row{newRow(t, "or ders", `{"Select":1,"a\"?":2}`)}}
		must(t, db.newOwner(1, o).send("", c))
		db.wantRows("SELECT * FROM NAME."+s.byDialect(`"Or ders"`, "`Or ders`"), "1|1|2")
	})
}
