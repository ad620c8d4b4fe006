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
func pipe(from, to *site, options load.Options) (carry func(size int)) {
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
	o := to.owner(options, 1)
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

func (s *site) put(id, collection, members string) {
	s.t.Helper()
	s.commands(fmt.Sprintf(`{"Type":"PUT","Id":%q,"Document":{%s,"@metadata":{"@collection":%q}}}`, id, members, collection))
}

func (s *site) count(id, act, name string) {
	s.t.Helper()
	s.commands(fmt.Sprintf(`{"Type":"Counters","Id":%q,"Counters":{"DocumentId":%[1]q,"Operations":[{"Type":%q,"CounterName":%q,"Delta":2}]}}`, id, act, name))
}

// changeSeries applies an operation to the entry on the given day of January 2030. The value of the
// entry is the day.
func (s *site) measure(id, name, member string, day int) {
	s.t.Helper()
	at := fmt.Sprintf(`"2030-01-%02dT00:00:00Z"`, day)
	s.commands(fmt.Sprintf(`{"Type":"TimeSeries","Id":%q,"TimeSeries":{"Name":%q,%q:[{"Timestamp":%s,"From":%[4]s,"To":%[4]s,"Values":[%d]}]}}`, id, name, member, at, day))
}

func testCopy(to *site) {
	t := to.t
	from := newSite(t, to.node, 1)
	options := to.options("")
	options.Transform.ApplyToAllDocuments = true
	carry := pipe(from, to, options)
	same := func(size int) {
		t.Helper()
		carry(size)
		to.has(from.contents())
	}
	from.put("Orders/1", "Orders", `"n":1`)
	from.commands(`{"Type":"PUT","Id":"loose","Document":{}}`)
	from.count("orders/1", "Increment", "Likes")
	from.count("orders/1", "Increment", "gone")
	from.measure("orders/1", "Heat", "Appends", 1)
	from.measure("orders/1", "INC:Views", "Increments", 1)
	from.want(201, "PUT", "/attachments?id=orders/1&name=a", "one")
	from.want(201, "PUT", "/attachments?id=orders/1&name=b", "two")
	same(1)
	to.has(`Orders/1 Orders{"n":1} a:one b:two gone=2 Likes=2 Heat[{[1]}] INC:Views[{[1]}]`, "loose -{}")

	from.count("orders/1", "Increment", "likes")
	from.measure("orders/1", "heat", "Appends", 2)
	from.measure("orders/1", "heat", "Appends", 3)
	from.measure("orders/1", "INC:Views", "Increments", 1)
	same(100)
	from.measure("orders/1", "heat", "Deletes", 1)
	from.count("orders/1", "Delete", "gone")
	from.want(201, "PUT", "/attachments?id=orders/1&name=a", "new")
	from.want(204, "DELETE", "/attachments?id=orders/1&name=b", "")
	same(100)
	to.has(`Orders/1 Orders{"n":1} a:new Likes=4 Heat[{[2]} {[3]}] INC:Views[{[2]}]`, "loose -{}")

	from.commands(`{"Type":"DELETE","Id":"orders/1"},{"Type":"DELETE","Id":"loose"}`)
	from.put("Orders/1", "Quotes", `"n":2`)
	from.measure("orders/1", "Heat", "Appends", 9)
	same(1)
}

func testScript(to *site) {
	t := to.t
	from := newSite(t, to.node, 1)
	carry := pipe(from, to, to.options(`
		if (this.open) {
			loadToOrders({});
			loadToCopies({likes: loadCounter('likes'), file: loadAttachment('a'), names: getCounters(), none: hasTimeSeries('no')})
				.addAttachment('b', loadAttachment('a')).addAttachment(loadAttachment('no')).addCounter(loadCounter('secret')).addTimeSeries(loadTimeSeries('heat', null, '2030-01-01'));
		}
		function loadCountersOfOrdersBehavior(id, name) { return name === 'likes' }
		function loadTimeSeriesOfOrdersBehavior(id, name) { return {from: new Date('2030-01-02T00:00:00Z')} }`))
	from.put("o", "Orders", `"open":false`)
	from.want(201, "PUT", "/attachments?id=o&name=a", "one")
	for day := 1; day <= 2; day++ { // The first changes arrive before their document, the second ones alone.
		from.count("o", "Increment", "likes")
		from.count("o", "Increment", "secret")
		from.measure("o", "heat", "Appends", day)
		carry(1)
		to.has()
	}
	from.put("o", "Orders", `"open":true`)
	carry(1)
	const derived = `o/copies/1 Copies{"file":"b25l","likes":4,"names":["likes","secret"],"none":false} b:one secret=4 heat[{[1]}]`
	to.has("o Orders{} likes=4 heat[{[2]}]", derived)
	from.count("o", "Increment", "likes")
	from.count("o", "Increment", "secret")
	from.measure("o", "heat", "Appends", 3)
	carry(1)
	to.has("o Orders{} likes=6 heat[{[2]} {[3]}]", derived)
	from.commands(`{"Type":"DELETE","Id":"o"}`)
	carry(1)
	to.has()
}
