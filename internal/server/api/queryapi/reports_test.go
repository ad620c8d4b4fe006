package queryapi_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/query/shoptest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

const reportDatabase = "/databases/db1/"

func reportRequest(text string) string {
	body, _ := json.Marshal(map[string]any{"Query": text, "WaitForNonStaleResults": true})
	return string(body)
}

// reportRows returns the columns of each result as JSON, separated by commas.
func reportRows(t *testing.T, n *apitest.Node, text string) (rows []string) {
	t.Helper()
	response, err := jsondoc.Parse([]byte(n.Do("POST", reportDatabase+"queries", reportRequest(text)).Body))
	results, ok := response.Root().Field("Results")
	if !ok {
		t.Errorf("%s: got %.400s, %v", text, response.Text(), err)
	}
	for result := range results.Items() {
		var columns []string
		for name, v := range result.Fields() {
			if name != "@metadata" {
				columns = append(columns, string(v.Raw()))
			}
		}
		rows = append(rows, strings.Join(columns, ","))
	}
	return rows
}

// startWithSales returns a node with a few orders, and a function that checks the rows of a query there.
func startWithSales(t *testing.T) (*apitest.Node, func(query, want string)) {
	t.Helper()
	n := apitest.Start(t)
	for _, doc := range [][3]string{
		{"Companies", "c/1", `{"Name":"Café Crashes","Code":"A"}`},
		{"Companies", "c/2", `{"Name":"Bolt","Code":["a","b"]}`},
		{"Orders", "o/1", `{"Company":"c/1","Total":10,"Unit Price":2,"a-b":7,"Tags":["a","b"],"Grid":[[1,2],[3,4]],
			"Lines":[{"P":"x","Q":2,"Price":0.1},{"P":"y","Q":10,"Price":3}]}`},
		{"Orders", "o/2", `{"Company":"c/1","Total":20,"Tags":"a","Lines":[{"P":"x","Q":10,"Price":1}]}`},
		{"Orders", "o/3", `{"Company":"c/9","Total":null,"Lines":[]}`},
	} {
		n.Want(201, "PUT", reportDatabase+"docs?collection="+doc[0]+"&id="+doc[1], doc[2])
	}
	return n, func(query, want string) {
		t.Helper()
		if got := strings.Join(reportRows(t, n, query), " "); got != want {
			t.Errorf("%s\n got %s\nwant %s", query, got, want)
		}
	}
}

func TestExpressions(t *testing.T) {
	t.Parallel()
	_, check := startWithSales(t)
	f := func(columns, want string) {
		t.Helper()
		check("declare function twice(x) { return 2 * x } from Orders as o where id() = 'o/1' select "+columns, want)
	}
	f("0.1 + 0.2, 7 / 2, -7 % 3, 1 / 0, 1e308 * 10, 9007199254740993 * 3",
		"0.3,3.5,-1,null,null,27021597764222979")
	f("a-b, Total -1, Total - -1, abs(Total)-1, -Total * 2, 2 * (Total + 1)", "7,9,11,9,-20,22")
	f("'Unit Price', o.'Unit Price' * 2, concat('Unit Price'), Company * 2, Tags + 1",
		`2,4,"Unit Price",null,null`)
	f("round(2.5), round(-2.5), round(1.005, 2), round(1250, -2), floor(-0.5)", "3,-3,1.01,1300,-1")
	f(`concat(1.50, null, '"'), concat(true), length('é€'), length(Lines), length(1)`, `"1.5\"",null,2,2,null`)
	f("Lines[1].P, Lines[2].P, Grid[1][0], Tags[0], score()", `"y",null,3,"a",null`)
	f(`Total > 5, any(Tags as t where t = 'B'), '50%' as p, ('50%') like '_0\\%'`, "true,true,null,true")
	f("twice(Total) + 1, twice(1 + 1), case when twice(0) then 1 else 2 end", "21,4,2")
	f("'2024-01-31' + 1mo, '9999-12-31' + 1d, date_diff('day', now()-1d-12h, now())",
		`"2024-02-29T00:00:00.0000000Z",null,1.5`)
	f("date_trunc('month', '2024-03-01', 'America/New_York')", `"2024-03-01T00:00:00.0000000-05:00"`)
	f("date_trunc('day', '2018-11-04T12:00:00Z', 'America/Sao_Paulo')", `"2018-11-04T01:00:00.0000000-02:00"`)
	f("date_trunc('day', '2024-11-03T12:00:00Z', 'America/Havana')", `"2024-11-03T00:00:00.0000000-04:00"`)
	f("date_trunc('month', '2024-03-15', 'Europe/Berlin') + 1mo", `"2024-04-01T00:00:00.0000000+02:00"`)
	f("date_trunc('month', '2024-03-15', 'Europe/Berlin') in ('2024-03-01')", "true")
	f("date_part('hour', '2099-07-01 12:00', 'Europe/Berlin'), date_part('week', '2024-12-30')", "14,1")
}

func TestReports(t *testing.T) {
	t.Parallel()
	n, f := startWithSales(t)
	f("from Orders where Total > 1 / 0 or Total >= concat('*') and Total = 1 select id()", "")
	f("from Orders where (Total + 5) * 2 > 30 select id()", `"o/2"`)
	f("from Orders where Lines[0].Q = 10 select id()", `"o/2"`)
	f("from Orders where any(Lines as l where l.P = 'x' and l.Q = 10) select id()", `"o/2"`)
	f("from Orders order by Total select -Total as Total", "null -20 -10")
	f("from Orders select count(Total), count(distinct Tags), median(Total), sum(Total) / count()", "2,2,15,10")
	f("from Orders where Total > 99 select count(), percentile(Total, 5), sum(Total * 2)", "0,null,0")
	f("from Orders having count() > 3 select count()", "")
	f("from Orders group by Lines[].P select Lines[].P, sum(Lines[].Q * Lines[].Price)", `"x",10.2 "y",30 null,0`)
	f("from Orders group by Lines[0].P select Lines[0].P, sum(Lines[0].Q)", `"x",12 null,0`)
	f("from Orders where Total > 10 group by Company select round(sum(Total)) as Total", "20")
	f("from Orders group by Company having A > 1 order by A select upper(Company) as C, sum(Total) / count() as A",
		`"C/1",15`)
	f("from Orders as o where Company = 'c/1' group by Company select concat(o.Company, '!') as Company, count()",
		`"c/1!",2`)
	f("from Orders as o group by o.Total % 20 order by Total % 20 desc select Total % 20 + 1, key()",
		"11,10 1,0 null,null")
	f("from Orders unnest Tags as t group by t select t, count()", `"a",2 "b",1`)
	f("from Orders unnest Grid as r unnest r as x order by x desc select x, r limit 1, 2", "3,[3,4] 2,[1,2]")
	f("from Orders unnest Lines as l select distinct l.P", `"x" "y"`)
	f("from Orders unnest Lines as l select { N: l.Q + 1 }", "3 11 11")
	f("from Orders o join Companies c on id(c) = o.Company group by id(c) select c.Code, sum(o.Total)", `"A",30`)
	f("from Orders o left join Companies c on id(c) = o.Company where c is null select id(o)", `"o/3"`)
	f("from Companies c left join Orders o on o.Company = id(c) group by id(c) select id(c), count(o)",
		`"c/1",2 "c/2",0`)
	f("from Orders o join Companies c on c.Code = o.Tags where Total = 10 select id(c)", `"c/1" "c/2"`)
	f("from Orders unnest Tags as t where Total > 10 group by t select t, sum(Total)", `"a",20`)
	f(`from Orders group by M having M between '2024-03-01' and '2024-03-01'
		select count(), date_trunc('month', coalesce(At, '2024-03-15'), 'Asia/Tokyo') as M`,
		`3,"2024-03-01T00:00:00.0000000+09:00"`)
	const march = "date_trunc('month', coalesce(At, '2024-03-15'), 'Europe/Berlin')"
	f("from Orders having min("+march+") = '2024-03-01' select max("+march+") + 1mo", `"2024-04-01T00:00:00.0000000+02:00"`)
	f("from Orders select date_part('month', case when Total > 0 then "+march+" end)", "3 3 null")
	n.Want(200, "POST", reportDatabase+"queries", `{"Query":"from Orders where `+march+` all in ($days)",
		"QueryParameters":{"days":["2024-03-01"]}}`).WantField(t, 3.0, "TotalResults")
	f("from Orders select Grid"+strings.Repeat("[0]", 100_000)+" as X limit 1", "null")
	f("from Orders join where join.Total = 10 select id(join)", `"o/1"`)

	n.Want(201, "PUT", reportDatabase+"admin/indexes", `{"Indexes":[{"Name":"Lines","Fields":{"__all_fields":{"Storage":"Yes"}},
		"Maps":["from o in docs.Orders from l in o.Lines select new { l.P, Value = l.Q * l.Price }"]}]}`)
	f("from index Lines where Value > 1 group by P order by P select P, sum(Value), max(Value + Total)",
		`"x",10,30 "y",30,40`)
	f("from index Lines order by V desc select Value * 2 as V", "60 20 0.4")
}

func TestReports_GroupByIDDeterminesTheSourceDocument(t *testing.T) {
	t.Parallel()
	n, f := startWithSales(t)
	const companies = "from Companies c left join Orders o on o.Company = id(c) group by id(c) "
	f(companies+"order by c.Name select c.Name, c.Code, count(o), key()",
		`"Bolt",["a","b"],0,"c/2" "Café Crashes","A",2,"c/1"`)
	f(companies+"having length(c.Name) > 4 select upper(c.Code), sum(o.Total)", `"A",30`)
	f(companies+"having N < 1 select c.Name, count(o) * 2 as N", `"Bolt",0`)
	const lines = "from Orders o unnest Lines as l where Total > 0 group by id() "
	f(lines+"order by Total desc select Total, o.Lines.Count, sum(l.Q) / Total", "20,1,0.5 10,2,1.2")
	f(lines+"order by key() select Lines[0], Lines limit 1, 1", `{"P":"x","Q":10,"Price":1},[{"P":"x","Q":10,"Price":1}]`)
	n.Want(400, "POST", reportDatabase+"queries", reportRequest(companies+"select o.Total"))
	f(companies+"order by c.Name select {N: c.Name}", `"Bolt" "Café Crashes"`)
	f(companies+"order by c.Name select {N: c.Name + this.Count}", `"Bolt1" "Café Crashes2"`)
	n.Want(200, "POST", reportDatabase+"queries", reportRequest(companies+"order by c.Name select c")).
		WantField(t, "Bolt", "Results", 0, "c", "Name")
	f(companies+"having N = 'Bolt' select c.Name as N", `"Bolt"`)
	f(companies+"having c.Code[] = 'b' select c.Name", `"Bolt"`)
	f(companies+"having exists(c.Missing) or c.Missing != 1 select c.Name", "")
	f(lines+"order by key() select o.Lines[].P, count() limit 1, 1", `["x"],1`)
	f(lines+"order by Total select Total, sum(Total) as S", "10,20 20,20")
	f(lines+"having o.Total = 10 select o.Total + 0, sum(o.Total) as S", "10,20")
}

func TestReports_AliasSelectsFieldInsteadOfColumn(t *testing.T) {
	t.Parallel()
	n, f := startWithSales(t)
	const lines = "from Orders o unnest Lines as l "
	f(lines+"where o.Total = 10 group by o.Company select sum(l.Q) as Total", "12")
	f(lines+"where o.Total > 0 group by id(o) order by o.Total select o.Total as F, sum(l.Q) as Total", "10,12 20,10")
	f(lines+"where o.Total > 0 group by id(o) order by Total select o.Total as F, sum(l.Q) as Total", "20,10 10,12")
	n.Want(400, "POST", reportDatabase+"queries", reportRequest(lines+"group by o.Company order by o.Total select sum(l.Q) as Total"))
}

func TestReports_Refusals(t *testing.T) {
	t.Parallel()
	n, _ := startWithSales(t)
	f := func(clauses, want string) {
		t.Helper()
		got := n.Do("POST", reportDatabase+"queries", reportRequest("from Orders as o "+clauses))
		if got.Status != 400 || !strings.Contains(got.Body, want) || !strings.Contains(got.Body, "line 1, column") {
			t.Errorf("%s: got %d %.400s, want a position and %q", clauses, got.Status, got.Body, want)
		}
	}
	f("select 'Unit Price' * 2", "a string cannot be used in arithmetic")
	f("select Lines[].Q * 2", "use unnest")
	f("select sum(Lines[].Q * Tags[])", "cannot be paired")
	f("select sum(count())", "cannot contain another")
	f("select percentile(Total, 101)", "from 0 to 100")
	f("select Total + sum(Total)", "cannot be combined with other columns")
	f("select date_trunc('moon', At)", "is not a unit")
	f("select date_part('day', At, 'Mars/Base')", "is not a time zone")
	f("where At > now() - 7", "a time is not a number")
	f("select sum(Total > 1)", "a condition is not a number")
	n.Want(400, "POST", reportDatabase+"queries", reportRequest("from Orders right join Orders b on b.A = A select A"))
	f("select date_part('day', min(date_trunc('day', At, 'Mars/Base')))", "is not a time zone")
	f("select now() - 5m", "invalid duration")
	f("where At > 2024-01-01", "must be in quotes")
	f("where Company = companies/1-A", "put it in quotes")
	f("where Total + 1 > 2 or lucene(Company, 'x')", "needs an index")
	f("group by Company select Total + 1", "neither a group by key")
	f("unnest timeseries(from Heat offset '03:00:01') as e select e", "not that of a time zone")
	f("unnest Lines as l", "requires a select clause")
	f("join Companies as c on c.Code > o.Total select c", "needs an equality")
	f("join Companies as c on id(c) = l.P unnest Lines as l select c", "is defined later")
	n.Want(400, "DELETE", reportDatabase+"queries", `{"Query":"from Orders unnest Lines as l select l"}`)
	n.Want(400, "PATCH", reportDatabase+"queries", `{"Query":{"Query":"from Orders unnest Lines as l update { }"}}`)
}

func TestReports_ShowTheirSteps(t *testing.T) {
	t.Parallel()
	n, _ := startWithSales(t)
	response := n.Want(200, "POST", reportDatabase+"queries", reportRequest(`from Orders o join Companies c on id(c) = o.Company
		unnest Lines as l where l.Q > 2 and c.Code = 'a' group by l.P having sum(l.Price) > 1 order by l.P select l.P include timings()`))
	var got struct {
		Steps []struct {
			Name string
			Rows int
		}
	}
	const want = "[{scan 3} {join 2} {where 2} {unnest 3} {where 2} {group by 2} {having 1} {order by 1} {select 1}]"
	if err := json.Unmarshal([]byte(response.Body), &got); err != nil || fmt.Sprint(got.Steps) != want {
		t.Errorf("got %v and %v, want %s", got.Steps, err, want)
	}
}

func TestReports_FailBeyondTheirMemoryLimit(t *testing.T) {
	t.Parallel()
	n, check := startWithSales(t)
	items := make([]int, 400)
	for i := range items {
		items[i] = i
	}
	body, _ := json.Marshal(map[string]any{"N": items})
	n.Want(201, "PUT", reportDatabase+"docs?collection=Lists&id=l", string(body))
	n.Want(204, "PUT", reportDatabase+"admin/configuration/settings", `{"Query.MemoryLimitInMb":"1"}`)
	const pairs = "from Lists l unnest N as a unnest N as b "
	check(pairs+"select count()", "160000")
	for _, clauses := range []string{
		"group by a, b select a", "select count(distinct a * 400 + b)", "select median(a)",
		"join Lists as m on m.N = a and m.N = b select count()",
	} {
		if got := n.Want(413, "POST", reportDatabase+"queries", reportRequest(pairs+clauses)); !strings.Contains(got.Body, "Query.MemoryLimitInMb") {
			t.Errorf("%s: got %s, want the name of the setting", clauses, got.Body)
		}
	}
}

// A condition selects the same documents through an index, in a filter and in a delete, and its negation
// selects the others. Groups are the same in a map-reduce index and in a query.
func TestReports_AgreeAcrossPlans(t *testing.T) {
	t.Parallel()
	r, n := rand.New(rand.NewPCG(1, 2)), apitest.Start(t)
	for _, doc := range shoptest.DrawReportDocuments(r, true, "3", "2024-03-31", []any{2, "ann", nil}, []any{}) {
		n.Want(201, "PUT", reportDatabase+"docs?collection="+doc.Collection+"&id="+doc.ID, doc.Body)
	}
	rows := func(clauses string) []string { return reportRows(t, n, "from Orders as o "+clauses) }
	f := func(what string, got, want []string) {
		t.Helper()
		if diff := cmp.Diff(want, got, cmpopts.SortSlices(strings.Compare), cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("%s (-want +got):\n%s", what, diff)
		}
	}
	for _, key := range []string{"Name", "Units, Company", "Lines[].Name", "array(Lines[].Units)"} {
		clauses := "group by " + key + " select key(), count(), sum(Price), avg(Lines[].Price), max(At)"
		f(clauses, rows("where length(id()) > 0 "+clauses), rows(clauses))
	}
	for i := range 200 {
		c := shoptest.DrawReportCondition(r)
		matches, others := rows("where "+c+" select id()"), rows("where not ("+c+") select id()")
		f(c, rows("filter "+c+" select id()"), matches)
		f(c, append(matches, others...), rows("select id()"))
		if i >= 195 {
			n.AwaitStartedOperation(n.Do("DELETE", reportDatabase+"queries", reportRequest("from Orders as o where "+c)))
			f(c, rows("select id()"), others)
		}
	}
}

func TestSearch_UsesTheLanguageOfTheDatabase(t *testing.T) {
	t.Parallel()
	n, f := startWithSales(t)
	const search = ` search(Name, '"cafe crash"') select id()`
	f("from Companies where"+search, "")
	n.Want(204, "PUT", reportDatabase+"admin/configuration/settings", `{"Indexing.Auto.SearchAnalyzer":"english"}`)
	f("from Companies where"+search, `"c/1"`)
	f("from Companies filter"+search, `"c/1"`)
	f("from Companies where Code = 'a' and"+search, `"c/1"`)
	f("from index 'Auto/Companies/BySearch(Name)' where"+search, "")
	f("from index 'Auto/Companies/BySearch(Name)' filter"+search, `"c/1"`)
	target, dump := apitest.Start(t), n.Want(200, "GET", reportDatabase+"smuggler/export?compression=none", "").Body
	target.Want(200, "POST", reportDatabase+"smuggler/import", dump)
	if got := reportRows(t, target, "from Companies where"+search); len(got) != 1 {
		t.Errorf("after an import: got %v, want one company", got)
	}
	n.Want(204, "PUT", reportDatabase+"admin/configuration/settings", `{}`)
	f("from Companies where Code = 'a' and"+search, "")
	n.Want(201, "PUT", reportDatabase+"admin/indexes", `{"Indexes":[{"Name":"Names","Maps":["from c in docs.Companies select new { c.Name }"],
		"Fields":{"Name":{"Indexing":"Search","Analyzer":"EnglishAnalyzer"}}}]}`)
	f("from index Names where"+search, `"c/1"`)
}

func TestAutoIndex_IsDroppedIfItsQueryNeverComesAgain(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	n, check := startWithSales(t)
	const put = `{"Type":"PUT","Id":"e/","Document":{"A":1,"B":2,"@metadata":{"@collection":"Events"}}}`
	n.Want(201, "POST", reportDatabase+"bulk_docs", `{"Commands":[`+strings.Repeat(put+",", 49_999)+put+"]}")
	ask := func(key, wantIndex string) {
		t.Helper()
		n.Want(200, "POST", reportDatabase+"queries", reportRequest("from Events group by "+key)).WantField(t, wantIndex, "IndexName")
	}
	ask("A", "collection/Events")
	ask("B", "collection/Events")
	ask("B", "Auto/Events/ByCountReducedByB")
	for range 2 { // The workers divide the documents first, and then the hits.
		check("from Events where A = 1 select sum(B), count(distinct id())", "100000,50000")
	}
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	const unused = "Auto/Events/ByCountReducedByA"
	if x, err := db.Indexes().IndexForQuery(unused); err != nil || x.Wait(t.Context()) != nil {
		t.Fatalf("the index is not built: %v", err)
	}
	if got, _ := db.Indexes().ObsoleteAutoIndexes(); got != nil {
		t.Errorf("%v are obsolete at once", got)
	}
	n.AdvanceClock(6 * time.Minute)
	got, _ := db.Indexes().ObsoleteAutoIndexes()
	if _, err := db.Indexes().IndexForQuery(unused); err == nil && fmt.Sprint(got) != "["+unused+"]" { // The job may be faster.
		t.Errorf("got the obsolete indexes %v, want only %s", got, unused)
	}
}
