package limits

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

const feature = `{"type":"Feature","properties":{"name":"Main Street","id":#},"geometry":{"type":"Point","coordinates":[12.34567,45.67891]}}`

func dataCases() []testCase {
	return slices.Concat(writeCases(), importCases(), loadCases(), queryCases(), updateCases(), backgroundCases())
}

func writeCases() []testCase {
	put := func(name string, body func(int) string) testCase {
		return testCase{name: "put " + name, target: "PUT docs?id=d#", body: body, creates: 1}
	}
	batch := func(name, command string) testCase {
		return testCase{name: "batch of " + name, target: "POST bulk_docs", body: list(`{"Commands":[`, command, `]}`)}
	}
	return []testCase{
		put("random text", random(`{"Text":"`, `"}`)),
		put("small objects", list(`{"features":[`, feature, `]}`)),
		put("numbers", list(`{"List":[`, `0`, `]}`)),
		put("nested lists", list(`{"List":[`, `[[0]]`, `]}`)),
		put("fields", list(`{`, `"#":0`, `}`)),
		put("metadata", list(`{"@metadata":{"@id":"a",`, `"#":0`, `}}`)),
		{name: "put gzip", target: "PUT docs?id=d#", header: http.Header{"Content-Encoding": {"gzip"}}, body: gzipped(list(`{"List":[`, `"text"`, `]}`))},
		{name: "put with collection", target: "PUT docs?id=d#&collection=Texts", body: random(`{"Text":"`, `"}`), creates: 1},
		{name: "put in many databases", database: "each#", target: "PUT docs?id=d", body: random(`{"Text":"`, `"}`)},
		{name: "put attachment", database: "attached", target: "PUT attachments?id=small&name=#", body: tripled(random("", ""))},
		{name: "put compare-exchange", target: "PUT cmpxchg?index=0&key=k#", body: random(`{"Object":"`, `"}`), mayBeRefused: true},
		batch("puts", putCommand("d#", "Places", `"Place":`+feature)),
		batch("deletes", `{"Type":"DELETE","Id":"d/#"}`),
		{name: "batch of one document", target: "POST bulk_docs", body: random(`{"Commands":[{"Type":"PUT","Id":"d/","Document":{"Text":"`, `"}}]}`), creates: 1},
		{
			name: "batch of one document with fields", target: "POST bulk_docs", creates: 1,
			body: list(`{"Commands":[{"Type":"PUT","Id":"d/","Document":{`, `"#":0`, `}}]}`),
		},
		{
			name: "batch of patched IDs", target: "POST bulk_docs", mayBeRefused: true,
			body: list(`{"Commands":[{"Type":"BatchPATCH","Patch":{"Script":"this.N = 1"},"Ids":[`, `{"Id":"#"}`, `]}]}`),
		},
		{
			name: "batch for the cluster", target: "POST bulk_docs?disableAtomicDocumentWrites=true", mayBeRefused: true,
			body: list(`{"TransactionMode":"ClusterWide","Commands":[`, putCommand("d#", "Places", `"Text":"`+strings.Repeat("a", 8000)+`"`), `]}`),
		},
		{name: "batch of entries", database: "many", target: "POST timeseries?docId=items/2#", body: seriesBatch},
		{
			name: "batch of counters", database: "many", target: "POST counters",
			body: list(`{"Documents":[{"DocumentId":"items/2","Operations":[`, `{"Type":"Increment","CounterName":"c","Delta":1}`, `]}]}`),
		},
		{
			name: "batch of new counters", target: "POST bulk_docs", mayBeRefused: true,
			body: list(`{"Commands":[{"Type":"PUT","Id":"d","Document":{}},{"Type":"Counters","Id":"d","Counters":{"DocumentId":"d","Operations":[`,
				`{"Type":"Increment","CounterName":"c#"}`, `]}}]}`),
		},
		{
			name: "batch of one new counter", target: "POST bulk_docs", mayBeRefused: true,
			body: list(`{"Commands":[{"Type":"PUT","Id":"d","Document":{}},{"Type":"Counters","Id":"d","Counters":{"DocumentId":"d","Operations":[`,
				`{"Type":"Increment","CounterName":"c"}`, `]}}]}`),
		},
		{
			name: "batch of missing counters", target: "POST bulk_docs", mayBeRefused: true,
			body: list(`{"Commands":[{"Type":"PUT","Id":"d","Document":{}},{"Type":"Counters","Id":"d","Counters":{"DocumentId":"d","Operations":[`,
				`{"Type":"Get","CounterName":"c#"}`, `]}}]}`),
		},
		{
			name: "batch of reads of one counter", target: "POST bulk_docs", mayBeRefused: true,
			body: list(`{"Commands":[{"Type":"PUT","Id":"d","Document":{}},{"Type":"Counters","Id":"d","Counters":{"DocumentId":"d","Operations":[`+
				`{"Type":"Increment","CounterName":"c"},`, `{"Type":"Get","CounterName":"c"}`, `]}}]}`),
		},
		{
			name: "batch of deletes of counters", database: "attached", target: "POST counters",
			body: list(`{"Documents":[{"DocumentId":"small","Operations":[`, `{"Type":"Delete","CounterName":"c#"}`, `]}]}`),
		},
		{
			name: "batch of counter lists", database: "many", target: "POST counters", mayBeRefused: true,
			text: list(`{"Documents":[{"DocumentId":"items/1","Operations":[{"Type":"Increment","CounterName":"c1"},`, `{"Type":"GetAll"}`, `]}]}`)(20 << 10),
		},
	}
}

func importCases() []testCase {
	const target = "POST smuggler/import?collection=Rows"
	part := func(name, content string) string {
		return fmt.Sprintf("--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n", name, content)
	}
	geoJSON := list(`{"type":"FeatureCollection","features":[`, feature, `]}`)
	return []testCase{
		{name: "insert documents", target: "POST bulk_insert", body: list("[", putCommand("d#", "Places", `"Place":`+feature), "]")},
		{ // Each database trains a dictionary.
			name: "insert into many databases", database: "each#", target: "POST bulk_insert",
			text: list("[", putCommand("d#", "Places", `"Places":`+list("[", feature, "]")(2<<10)), "]")(8 << 20),
		},
		{name: "insert one document", target: "POST bulk_insert", body: random(`[{"Type":"PUT","Id":"d","Document":{"Text":"`, `"}}]`)},
		{name: "import lines", target: target, body: repeated("", feature, "\n", "")},
		{name: "import one document", target: target, body: tripled(random(`{"Text":"`, `"}`)), mayBeRefused: true, isInvalid: true},
		{name: "import GeoJSON as a dry run", target: target + "&dryRun=true", body: tripled(geoJSON), mayBeRefused: true, isInvalid: true},
		{name: "import gzip", target: target, body: gzipped(tripled(list(`{"List":[`, `0`, `]}`))), mayBeRefused: true, isInvalid: true},
		{name: "import a stray quote", target: target + "&format=csv", body: tripled(repeated("a,b\n1,\"x\n", "#,text", "\n", "")), mayBeRefused: true, isInvalid: true},
		{
			name: "import with a script", target: target, header: http.Header{"Content-Type": {"multipart/form-data; boundary=b"}},
			text: part("importOptions", `{"TransformScript":"this.T = 'a'.repeat(12e6)"}`) + part("file", "{\"N\":1}\n{\"N\":2}") + "--b--",
		},
		{name: "import columns", target: target + "&format=csv", body: list("", "c#", "\n1\n"), mayBeRefused: true},
		{name: "import a long column name", target: target + "&format=csv", body: random("a,", "\n1,2\n"), mayBeRefused: true, isInvalid: true},
		{name: "import a deep column path", target: target + "&format=csv", body: repeated("a,", "b", ".", "\n1,2\n"), mayBeRefused: true, isInvalid: true},
		{name: "import a column name with escapes", target: target + "&format=csv", body: repeated("a,", "abc", "\x01", "\n1,2\n"), mayBeRefused: true, isInvalid: true},
		{name: "import a line of text", target: target, body: random("", ""), mayBeRefused: true, isInvalid: true},
		{
			name: "import nested columns", target: target + "&format=csv", mayBeRefused: true,
			text: list("", "c#"+strings.Repeat(".a", 100), "\n1\n")(800 << 10),
		},
		{
			name: "import columns of arrays", target: target + "&format=csv", mayBeRefused: true,
			text: list("", strings.Repeat("c", 1000)+"#"+strings.Repeat("[0]", 50), "\n1\n")(800 << 10),
		},
		{name: "export large", database: "large", target: "GET smuggler/export"},
		{name: "export attachments", database: "attached", target: "GET smuggler/export"},
		{name: "export wide", database: "wide", target: "POST smuggler/export", text: "{}"},
	}
}

func loadCases() []testCase {
	lazy := func(path string) string { return fmt.Sprintf(`{"Requests":[{"Url":%q}]}`, path) }
	return []testCase{
		{name: "load large", database: "large", target: "GET docs?id=large"},
		{name: "load headers", database: "large", target: "HEAD docs?id=large"},
		{name: "load repeatedly", database: "large", target: "GET docs?id=large&id=large&id=large"},
		{name: "load include", database: "large", target: "GET docs?id=small&include=Log&cmpxchg=Log"},
		{name: "load list", database: "large", target: "GET docs"},
		{name: "load stream", database: "large", target: "GET streams/docs"},
		{name: "load revisions", database: "large", target: "GET revisions?id=large"},
		{name: "load attachment", database: "large", target: "GET attachments?id=large&name=a"},
		{name: "load attachments", database: "large", target: "POST attachments/bulk", text: `{"Attachments":[{"DocumentId":"large","Name":"a"}]}`},
		{name: "load compare-exchange", database: "large", target: "GET cmpxchg?key=large&key=large"},
		{name: "load schema", database: "large", target: "GET collections/schema?name=Logs"},
		{name: "load ranges", database: "many", target: "GET timeseries/ranges?docId=items/1" + strings.Repeat("&name=s&from=&to=", 3)},
		{name: "load lazily", database: "large", target: "POST multi_get", text: lazy("/docs?id=large")},
		{name: "load query lazily", database: "wide", target: "POST multi_get", text: lazy("/queries?query=from%20Posts%20limit%202000")},
		{name: "load IDs", database: "many", target: "POST docs", body: list(`{"Ids":[`, `"items/#"`, `]}`)},
		{name: "load counters", database: "many", target: "GET counters?docId=items/1&full=true"},
		{name: "load entries", database: "many", target: "GET timeseries?docId=items/1&name=s"},
		{name: "load stream of entries", database: "many", target: "GET streams/timeseries?docId=items/1&name=s"},
	}
}

func queryCases() []testCase {
	query := func(name, database, rql string) testCase {
		return testCase{name: "query " + name, database: database, target: "GET queries?query=" + url.QueryEscape(rql)}
	}
	report := func(name, database, rql string) testCase {
		c := query("report with "+name, database, rql)
		c.mayBeRefused = true
		return c
	}
	return []testCase{
		report("groups", "many", "from Items group by concat(Name, Next, Name, Next) order by count() select sum(N * 2) limit 10"),
		report("oversized groups", "many", "from Items group by concat(Name, '"+strings.Repeat("x", 4000)+"') select count() limit 1"),
		report("distinct values", "many", "from Items select count(distinct Name) as A, count(distinct concat(Name, Next)) as B"),
		report("percentiles", "many", "from Items group by N % 100000 select median(N) as A, percentile(N * 2, 90) as B limit 1"),
		report("a join", "many", "from Items as a join Items as b on b.Name = a.Name select sum(a.N + b.N)"),
		report("sorted rows", "many", "from Items as a join Items as b on id(b) = a.Next order by b.Name select a.N limit 400000, 10"),
		report("large documents", "large", "from Logs as d unnest d.Lines as l select count()"),
		report("large joined documents", "large", "from Links as a join Logs as b on id(b) = a.Log select sum(length(b.Lines))"),
		query("large", "large", "from Logs"),
		query("projection", "large", "from Logs select Lines"),
		query("script", "large", "from Logs as l select { Id: id(l) }"),
		query("script heap", "large", "from Links as l select { N: 'a'.repeat(3e7).length }"),
		query("groups", "many", "from Items where N >= 0 group by Name select key(), count() limit 10"),
		{
			name: "query vectors", database: "vectors", target: "POST queries",
			text: `{"Query":"from Points where vector.search(V, $v, 0, 10000) limit 10","QueryParameters":{"v":[1,2,3,4]},` +
				`"WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:09:00"}`,
		},
		query("missing field", "large", "from Logs select Other"),
		query("include", "large", "from Links include Log"),
		query("facets", "many", "from index Items select facet(Name)"),
		query("distinct", "many", "from index Items select distinct Name"),
		query("deep page", "many", "from index Items order by Name as alphanumeric limit 400000, 10"),
		query("many includes", "many", "from Items include Next limit 100000"),
		query("entries", "many", "from Items where id() = 'items/1' select timeseries(from s)"),
		{name: "query terms", database: "many", target: "GET indexes/terms?name=Items&field=Name&pageSize=1000000"},
		{name: "query stream", database: "many", target: "POST streams/queries", text: `{"Query":"from index Items order by Name as alphanumeric"}`},
		{name: "query CSV for spreadsheets", database: "large", target: "GET streams/queries?format=csv&spreadsheet=true&query=from+Logs"},
		{name: "query CSV", database: "large", target: "GET streams/queries?format=csv&query=from+Logs"},
		{name: "query CSV columns", database: "large", target: "GET streams/queries?format=csv&field=Lines&query=from+Logs"},
		{name: "query CSV rows", database: "many", target: "GET streams/queries?format=csv&field=Name&field=Next&query=from+Items"},
		{
			name: "query values", database: "many", target: "POST queries", mayBeRefused: true,
			body: list(`{"Query":"from index Items where Name in ($p)","QueryParameters":{"p":[`, `"#"`, `]}}`),
		},
		{name: "query text", database: "many", target: "POST queries", body: list(`{"Query":"from index Items where N in (`, `#`, `) limit 1"}`), mayBeRefused: true},
		{name: "query analyzer", target: "POST analyzers/test", body: repeated(`{"Code":"{\"Tokenizer\":\"Standard\"}","Text":"`, "w#", " ", `"}`), mayBeRefused: true, isInvalid: true},
	}
}

func updateCases() []testCase {
	byQuery := func(rql string) string { return fmt.Sprintf(`{"Query":{"Query":%q}}`, rql) }
	selfCopies := list(`{"Commands":[{"Type":"JsonPatch","Id":"small","JsonPatch":{"Operations":[{"op":"add","path":"/a","value":{}},`,
		`{"op":"copy","from":"/a","path":"/a/#"}`, `]}}]}`)
	return []testCase{
		{name: "update with script", database: "large", target: "PATCH docs?id=large", text: `{"Patch":{"Script":"this.N = Math.random()"}}`, mayBeRefused: true},
		{name: "update with copies", database: "large", target: "POST bulk_docs", text: selfCopies(2048), mayBeRefused: true},
		{
			name: "update for the cluster", database: "large", target: "POST bulk_docs", mayBeRefused: true,
			text: `{"TransactionMode":"ClusterWide","Commands":[{"Type":"DELETE","Id":"large"},{"Type":"CompareExchangeDELETE","Id":"large","Index":1}]}`,
		},
		{
			name: "update one document repeatedly", target: "POST bulk_docs",
			text: list(random(`{"Commands":[{"Type":"PUT","Id":"d$client","Document":{"Text":"`, `"}},`)(900<<10),
				`{"Type":"Counters","Counters":{"DocumentId":"d$client","Operations":[{"Type":"Increment","CounterName":"c#"}]}}`, `]}`)(970 << 10),
		},
		{name: "update attachments", database: "large", target: "PUT attachments?id=large&name=n#", text: "text"},
		{name: "update by detaching", database: "large", target: "DELETE attachments?id=large&name=n#"},
		{name: "update by query", database: "large", target: "PATCH queries?allowStale=true", text: byQuery("from Logs update { this.M = 1 }")},
		{name: "update as a test", database: "large", target: "PATCH queries/test?id=large", text: byQuery("from Logs update { this.M = 2 }"), mayBeRefused: true},
		{name: "update by deleting as a test", database: "many", target: "DELETE queries/test", text: `{"Query":"from index Items"}`},
		{name: "update by deleting", database: "many", target: "DELETE queries?allowStale=true", text: `{"Query":"from index Items where N > 400000"}`},
	}
}

func backgroundCases() []testCase {
	const index = `{"Name":"Lines","Maps":["from l in docs.Logs from line in l.Lines select new { line }"]}`
	return []testCase{
		{name: "background hints", database: "large", target: "POST queries", text: `{"Query":"from Logs where id() = 'none' select Missing$client"}`},
		{name: "background search", database: "large", target: "POST queries", text: `{"Query":"from Logs where search(Lines, 'started')","WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:09:00"}`},
		{name: "background index", database: "large", target: "PUT admin/indexes", text: `{"Indexes":[` + index + `]}`},
		{
			name: "background index with a used output", database: "large", target: "PUT admin/indexes", isInvalid: true, mayBeRefused: true,
			text: `{"Indexes":[{"Name":"Counts$client","Maps":["from l in docs.Links select new { l.Log, N = 1 }"],"OutputReduceToCollection":"Logs",` +
				`"Reduce":"from r in results group r by r.Log into g select new { Log = g.Key, N = g.Sum(x => x.N) }"}]}`,
		},
		{name: "background index as a test", database: "large", target: "POST indexes/test", text: `{"Definition":` + index + `}`, mayBeRefused: true},
		{name: "background subscription", database: "large", target: "POST subscriptions/try?pageSize=10", text: `{"Query":"from Logs"}`},
		{
			name: "background audit", database: "large", target: "POST schema-validation/validate",
			text: `{"Collection":"Logs","SchemaDefinition":"{\"properties\":{\"Lines\":{\"items\":{\"type\":\"number\"}}}}"}`,
		},
		{
			name: "background ETL as a test", database: "large", target: "POST admin/etl/test", mayBeRefused: true,
			text: `{"Configuration":` + etlTask("Links", "loadToRows(noPartition(), {Text: 'a'.repeat(12e6)})") + `}`,
		},
		{name: "background ETL", database: "large", target: "PUT admin/etl", text: etlTask("Logs", "loadToRows(noPartition(), {N: 1})")},
		{
			name: "background schemas", database: "each#", target: "POST admin/schema-validation/config",
			text: list(`{"ValidatorsPerCollection":{`, `"C#":{"Schema":"`+list(`{\"properties\":{`, `\"#\":{}`, `}}`)(5<<10)+`"}`, `}}`)(150 << 10),
		},
		{ // The schemas stay in memory, and the parsed document is slightly too large for a transaction.
			name: "background schemas and an import", target: "POST smuggler/import?collection=Rows", mayBeRefused: true, isInvalid: true,
			body: tripled(list(`{"List":[`, `0`, `]}`)),
		},
		{name: "background backup", database: "backup", target: "POST admin/backup", text: `{"BackupType":"Backup","LocalSettings":{"FolderPath":"$dir/backups"}}`},
		{
			name: "background restore", database: "backup", target: "POST /admin/restore/database",
			text:    `{"BackupLocation":"$dir/backups","DatabaseName":"restored$client","DisableOngoingTasks":true}`,
			cleanup: (*node).deleteRestoredDatabases,
		},
		{name: "background snapshot", database: "backup", target: "POST admin/backup", text: `{"BackupType":"Snapshot","LocalSettings":{"FolderPath":"$dir/snapshots"}}`},
		{name: "background comparison", database: "large", target: "POST admin/verify"},
		{name: "background compaction", database: "large", target: "POST /admin/compact", text: `{"DatabaseName":"large","Documents":true}`},
	}
}

func etlTask(collection, script string) string {
	return fmt.Sprintf(`{"Name":"e$client","EtlType":"Olap","ConnectionStringName":"lake",`+
		`"Transforms":[{"Name":"t","Collections":[%q],"Script":%q}]}`, collection, script)
}
