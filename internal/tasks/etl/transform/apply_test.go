package transform_test

import (
	"io"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
)

// Each case runs a script on Orders/1. The expected result is either a change in the notation of
// describe (see fixture_test.go), or the type and text of an error.
func TestApply_BuildsRowsAndReportsScriptErrors(t *testing.T) {
	s := newSourceDB(t)
	s.put("companies/1", "Companies", `"Name":"Acme"`)
	s.put("Orders/1", "Orders", `"Company":"companies/1","Big":12345678901234567890.10,"Price":1.50,"Lines":[{"n":1},{"n":2}]`)
	const properties = `"Company":"companies/1","Big":12345678901234567890.10,"Price":1.50,"Lines":[{"n":1},{"n":2}]`
	check := func(def etldef.Definition, source, want string) {
		t.Helper()
		s.newTask(def, ordersTransform(source)).wantChanges(want)
	}
	check(ravenDef, "", `=Orders/1 Orders{`+properties+`,"@metadata":{"@collection":"Orders"}}`)
	check(sqlDef, "", `=Orders/1 Orders{`+properties+`}`)
	check(kafkaDef, "loadToOrders(this)", `+Orders/1 Orders{`+properties+`}`)
	check(sqlDef, "loadToOrders({id: id(this), big: this.Big, twice: 2 * this.Price, none: this.No.Such, company: load(this.Company).Name, of: getMetadata(this)['@collection']})",
		`=Orders/1 Orders{"id":"Orders/1","big":12345678901234567890.10,"twice":3,"none":null,"company":"Acme","of":"Orders"}`)
	check(sqlDef, "const row = {}; for (const l of this.Lines) { row.n = l.n; loadToLines(row) }", `=Orders/1 Lines{"n":1} Lines{"n":2}`)
	check(sqlDef, "if (this.Price > 2) loadToOrders(this)", `=Orders/1`)
	check(sqlDef, "loadToOrders({a: varchar(this.Company), b: nvarchar(null, 9), c: [varchar('x')]})",
		`=Orders/1 Orders{"a":"companies/1","b":null,"c":["x"]} map[a:{varchar 50} b:{nvarchar 9}]`)
	check(elasticDef, "loadTo('orders-' + this.Lines.length, {a: undefined})", `=Orders/1 orders-2{}`)
	check(olapDef, "loadToA(partitionBy(['year', 2026], ['at', $customPartitionValue], ['x', this.No]), {}); loadToB(noPartition(), {}); loadToC(partitionBy(new Date(0)), {})",
		`+Orders/1 A{} [{year 2026} {at eu} {x __HIVE_DEFAULT_PARTITION__}] B{} C{} [{_partition 1970-01-01-00-00}]`)
	check(rabbitDef, "loadToA({}, 'key', {Id: id(this), Type: 't', Time: new Date(0)}); loadToB({}, {PartitionKey: 7})",
		`+Orders/1 A{} key Orders/1|t||1970 B{} ||7|1`)

	const failed = "*transform.Error "
	check(sqlDef, "loadToOrders({});\nif (this.Lines[0].n) throw new RangeError('no')", failed+"script, line 2, column 42: RangeError: no")
	check(sqlDef, "\n\nloadToOrders(this.Lines)", failed+"script, line 3, column 13: loadTo() takes an object, not an array")
	check(sqlDef, "loadTo(this.Company, {})", failed+`script, line 1, column 7: SqlTables has no "companies/1": add it there`)
	check(sqlDef, "loadToOrders({}); for (;;);", failed+"script stopped: over the limit on steps of 1000000 steps")
	check(kafkaDef, "loadToA({}, 'key')", failed+"script, line 1, column 8: only RabbitMQ has routing keys: give {PartitionKey: ...} to choose a partition")
	check(kafkaDef, "loadToA({}, {Key: 1})",
		failed+`script, line 1, column 8: a message has no attribute "Key": the attributes are Id, Type, Source, PartitionKey, DataSchema, Subject, Time`)
	check(ravenDef, "loadToOrders({}); loadToorders({})",
		failed+"script, line 1, column 31: the document is loaded to its own collection orders twice, and both would have its ID: load the others to another collection")

	task := s.newTask(sqlDef, ordersTransform("console.log('at', this.Lines[0]); loadToOrders()"))
	if task.wantChanges(failed + "script, line 1, column 47: loadTo() takes an object, not undefined"); !slices.Equal(task.lastResult.Output, []string{`at {"n":1}`}) {
		t.Errorf("Output = %q, want the line logged before the failure", task.lastResult.Output)
	}
}

// The delete behavior function for Orders keeps the earlier output of the document "kept", both
// when it is written and when it is deleted. Quotes has no function of its own, so the function for
// all collections applies, which deletes the output only when the document is deleted. The
// transform lists Orders a second time in lower case, which must not duplicate any change.
//
// The Kafka task sends no deletes. It does not read the feed until all documents have been deleted,
// so it has nothing to send. A task for all documents skips the system collection @etl.
func TestApply_BehaviorFunctionsSelectDeletes(t *testing.T) {
	s := newSourceDB(t)
	twoCollections := etldef.Transform{Collections: []string{"Orders", "Quotes", "orders"}, Script: `loadToOrders({});
		function deleteDocumentsBehavior(id, collection, deleted) { return collection === 'Quotes' && deleted }
		function deleteDocumentsOfOrdersBehavior(id, deleted) { return id !== 'kept' }`}
	behaviorTask, kafkaTask, allDocumentsTask := s.newTask(sqlDef, twoCollections), s.newTask(kafkaDef, ordersTransform("")), s.newTask(elasticDef, etldef.Transform{ApplyToAllDocuments: true})
	s.put("o", "Orders", `"a":1`)
	s.put("kept", "Orders", `"a":1`)
	s.put("q", "Quotes", `"a":1`)
	s.put("own", "@etl", `"a":1`)
	behaviorTask.wantChanges("=o Orders{}", "+kept Orders{}", "+q Orders{}")
	allDocumentsTask.wantChanges(`=o Orders{"a":1}`, `=kept Orders{"a":1}`, `=q Quotes{"a":1}`)
	for _, id := range []string{"o", "kept", "q"} {
		s.mustDo(&database.Delete{ID: id})
	}
	behaviorTask.wantChanges("-o", "-q")
	kafkaTask.wantChanges()
	s.put("q", "Orders", `"a":2`)
	behaviorTask.wantChanges("=q Orders{}")
}

// The SQL task adds a row for each revision, and sends nothing for the delete. The task of the type
// Raven replaces the document with each revision in turn, and then deletes it.
func TestApply_SendsEachRevision(t *testing.T) {
	s := newSourceDB(t)
	s.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
	})
	s.put("o", "Orders", `"a":1`)
	s.put("o", "Orders", `"a":2`)
	s.mustDo(&database.Delete{ID: "o"})
	revisions := ordersTransform("loadToOrders({a: this.a})")
	revisions.Revisions = true
	s.newTask(sqlDef, revisions).wantChanges(`+o Orders{"a":1}`, `+o Orders{"a":2}`)
	s.newTask(ravenDef, revisions).wantChanges(`=o Orders{"a":1}`, `=o Orders{"a":2}`, "-o")
}

// A document without an ID or a collection gets the made-up ID orders/test, and the transform's
// collection. Each expected string is a change in the notation of describe (see fixture_test.go),
// the text of an error, or "skipped".
func TestApplyDocument_TransformsUnstoredDocument(t *testing.T) {
	s := newSourceDB(t)
	task := s.newTask(sqlDef, ordersTransform("loadToOrders({a: this.a, id: getMetadata(this)['@id'], file: loadAttachment('x')})"))
	check := func(text string, deleted bool, want string) {
		t.Helper()
		must(t, s.View(func(tx *storage.ReadTx) error {
			result, err := task.ApplyDocument(t.Context(), s.DB, tx, []byte(text), deleted)
			got := describe(&result.Change)
			if err != nil {
				got = err.Error()
			} else if result.Skip {
				got = "skipped"
			}
			if got != want {
				t.Errorf("%s: got %s, want %s", text, got, want)
			}
			return nil
		}))
	}
	check(`{"a":1}`, false, `=orders/test Orders{"a":1,"id":"orders/test","file":null}`)
	check(`{"a":1,"@metadata":{"@id":"o","@collection":"orders"}}`, false, `=o Orders{"a":1,"id":"o","file":null}`)
	check(`{"@metadata":{"@id":"o"}}`, true, "-o")
	check(`{"@metadata":{"@collection":"Users"}}`, false, "skipped")
	check(`[]`, false, "a document must be a JSON object")
}

func TestApply_UnwrapsTypedValues(t *testing.T) {
	s := newSourceDB(t)
	const data = `{"Type":"Date","Value":"today"}`
	s.put("Orders/1", "Orders", `"Big":79228162514264337593543950335,"List":[9223372036854775807],"Data":`+data)
	check := func(value, want string) {
		t.Helper()
		s.newTask(sqlDef, ordersTransform("loadToOrders({c: "+value+"})")).wantChanges(`=Orders/1 Orders{"c":` + want)
	}
	check(`{Type: 'Numeric', Value: this.Big}`, `79228162514264337593543950335}`)
	check(`{'Type': "Array | Bigint", 'Value': this.List.map(n => n)}`, `[9223372036854775807]}`)
	check("{Type: `nvarchar`, Value: 'abc', Size: 2}", `"abc"}`)
	check(`{Type: 'Text', Value: this.Missing}`, `null}`)
	for _, value := range []string{`{Type: 'Bytea', Value: 'aGk='}`, `{Type: 'Blob', Value: [104, 105]}`} {
		task := s.newTask(sqlDef, ordersTransform("loadToOrders({c: "+value+"})"))
		task.wantChanges(`=Orders/1 Orders{"c":null} blob c=c`)
		content, _ := task.lastResult.Change.Rows[0].Blobs["c"].Open()
		if got, err := io.ReadAll(content); string(got) != "hi" {
			t.Errorf("%s has the bytes %q, %v; want hi", value, got, err)
		}
	}
	check(`{Type: 'Array | Bytea', Value: ['AP8=', null]}`, `["\\x00ff",null]}`)

	// Data that only looks like a typed value stays JSON.
	check(`this.Data`, data+`}`)
	check(`{Type: 'Jsonb', Value: this.Data}, d: this.Data`, data+`,"d":`+data+`}`)
	check(`{Type: 'Email', Value: 1}`, `{"Type":"Email","Value":1}}`)
	check(`{Type: 'Text', Value: 1, Unit: 2}`, `{"Type":"Text","Value":1,"Unit":2}}`)

	s.newTask(sqlDef, ordersTransform("loadToOrders({c: {Type: 'Bytea', Value: [256]}})")).wantChanges(
		`*transform.Error script, line 1, column 13: the binary value of "c" must be base64, an array of bytes, or an attachment`)
}
