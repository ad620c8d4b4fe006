package rookery_test

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// newCopier returns a function that copies all new changes from one database to another, in batches
// of the given size.
func newCopier(from, to *testDatabase, options load.Options) (copyChanges func(size int)) {
	t := to.t
	t.Helper()
	db, err := from.node.Server.Database(t.Context(), from.name)
	must(t, err)
	compiled, err := transform.Compile(from.node.Server.Scripts(), options.Definition, options.Transform)
	must(t, err)
	cursor, err := feed.Open(db, compiled.Source(), "", nil)
	must(t, err)
	t.Cleanup(cursor.Close)
	options.Targets, options.AnyTarget = compiled.Targets()
	o := to.newOwner(options, 1)
	o.begin()
	return func(size int) {
		t.Helper()
		var changes []load.Change
		must(t, db.View(func(tx *storage.ReadTx) error {
			for row, err := range cursor.Read(tx) {
				must(t, err)
				result, err := compiled.Apply(t.Context(), db, tx, row)
				if must(t, err); !result.Skip {
					changes = append(changes, result.Change)
				}
				cursor.Done(row.Etag)
			}
			return nil
		}))
		for ; len(changes) > 0; changes = changes[min(size, len(changes)):] {
			must(t, o.send("", changes[:min(size, len(changes))]...))
		}
	}
}

func (td *testDatabase) put(id, collection, properties string) {
	td.t.Helper()
	td.runCommands(fmt.Sprintf(`{"Type":"PUT","Id":%q,"Document":{%s,"@metadata":{"@collection":%q}}}`, id, properties, collection))
}

// changeCounter increments a counter by 2 if operation is "Increment", or deletes it if operation
// is "Delete".
func (td *testDatabase) changeCounter(id, operation, name string) {
	td.t.Helper()
	td.runCommands(fmt.Sprintf(`{"Type":"Counters","Id":%q,"Counters":{"DocumentId":%[1]q,"Operations":[{"Type":%q,"CounterName":%q,"Delta":2}]}}`,
		id, operation, name))
}

// changeSeries applies an operation, "Appends", "Increments" or "Deletes", to the entry on the
// given day of January 2030. The value of the entry is the day.
func (td *testDatabase) changeSeries(id, name, operation string, day int) {
	td.t.Helper()
	at := fmt.Sprintf(`"2030-01-%02dT00:00:00Z"`, day)
	td.runCommands(fmt.Sprintf(`{"Type":"TimeSeries","Id":%q,"TimeSeries":{"Name":%q,%q:[{"Timestamp":%s,"From":%[4]s,"To":%[4]s,"Values":[%d]}]}}`,
		id, name, operation, at, day))
}

// testCopiesExtensions checks that a transform without a script keeps the destination equal to the
// source while attachments, counters and time series change, and when a document moves to another
// collection. The document "loose" has no collection, and the prefix "INC:" makes a time series
// incremental.
func testCopiesExtensions(to *testDatabase) {
	t := to.t
	from := newTestDatabase(t, to.node, 1)
	options := to.newOptions("")
	options.Transform.ApplyToAllDocuments = true
	copyChanges := newCopier(from, to, options)
	copyAndCompare := func(size int) {
		t.Helper()
		copyChanges(size)
		to.wantContents(from.contents())
	}
	from.put("Orders/1", "Orders", `"n":1`)
	from.runCommands(`{"Type":"PUT","Id":"loose","Document":{}}`)
	from.changeCounter("orders/1", "Increment", "Likes")
	from.changeCounter("orders/1", "Increment", "gone")
	from.changeSeries("orders/1", "Heat", "Appends", 1)
	from.changeSeries("orders/1", "INC:Views", "Increments", 1)
	from.mustRequest(201, "PUT", "/attachments?id=orders/1&name=a", "one")
	from.mustRequest(201, "PUT", "/attachments?id=orders/1&name=b", "two")
	copyAndCompare(1)
	to.wantContents(`Orders/1 Orders{"n":1} a:one b:two gone=2 Likes=2 Heat[{[1]}] INC:Views[{[1]}]`, "loose -{}")

	from.changeCounter("orders/1", "Increment", "likes")
	from.changeSeries("orders/1", "heat", "Appends", 2)
	from.changeSeries("orders/1", "heat", "Appends", 3)
	from.changeSeries("orders/1", "INC:Views", "Increments", 1)
	copyAndCompare(100)
	from.changeSeries("orders/1", "heat", "Deletes", 1)
	from.changeCounter("orders/1", "Delete", "gone")
	from.mustRequest(201, "PUT", "/attachments?id=orders/1&name=a", "new")
	from.mustRequest(204, "DELETE", "/attachments?id=orders/1&name=b", "")
	copyAndCompare(100)
	to.wantContents(`Orders/1 Orders{"n":1} a:new Likes=4 Heat[{[2]} {[3]}] INC:Views[{[2]}]`, "loose -{}")

	from.runCommands(`{"Type":"DELETE","Id":"orders/1"},{"Type":"DELETE","Id":"loose"}`)
	from.put("Orders/1", "Quotes", `"n":2`)
	from.changeSeries("orders/1", "Heat", "Appends", 9)
	copyAndCompare(1)
}

// testScriptSelectsExtensions checks that a script chooses which counters and time series entries
// follow the document, and which are added to a derived document.
func testScriptSelectsExtensions(to *testDatabase) {
	t := to.t
	from := newTestDatabase(t, to.node, 1)
	copyChanges := newCopier(from, to, to.newOptions(`
		if (this.open) {
			loadToOrders({});
			loadToCopies({likes: loadCounter('likes'), file: loadAttachment('a'), names: getCounters(), none: hasTimeSeries('no')})
				.addAttachment('b', loadAttachment('a')).addAttachment(loadAttachment('no')).addCounter(loadCounter('secret')).addTimeSeries(loadTimeSeries('heat', null, '2030-01-01'));
		}
		function loadCountersOfOrdersBehavior(id, name) { return name === 'likes' }
		function loadTimeSeriesOfOrdersBehavior(id, name) { return {from: new Date('2030-01-02T00:00:00Z')} }`))
	from.put("o", "Orders", `"open":false`)
	from.mustRequest(201, "PUT", "/attachments?id=o&name=a", "one")
	// On day 1 the counters and the series are new, which rewrites their document, so the feed has
	// their changes before the document's. On day 2 the feed has only their changes. Neither may
	// reach the destination, because the script filters the document out.
	for day := 1; day <= 2; day++ {
		from.changeCounter("o", "Increment", "likes")
		from.changeCounter("o", "Increment", "secret")
		from.changeSeries("o", "heat", "Appends", day)
		copyChanges(1)
		to.wantContents()
	}
	from.put("o", "Orders", `"open":true`)
	copyChanges(1)
	// "b25l" is the attachment's content, "one", in base64.
	const derived = `o/copies/1 Copies{"file":"b25l","likes":4,"names":["likes","secret"],"none":false} b:one secret=4 heat[{[1]}]`
	to.wantContents("o Orders{} likes=4 heat[{[2]}]", derived)
	from.changeCounter("o", "Increment", "likes")
	from.changeCounter("o", "Increment", "secret")
	from.changeSeries("o", "heat", "Appends", 3)
	copyChanges(1)
	to.wantContents("o Orders{} likes=6 heat[{[2]} {[3]}]", derived)
	from.runCommands(`{"Type":"DELETE","Id":"o"}`)
	copyChanges(1)
	to.wantContents()
}
