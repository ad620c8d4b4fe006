package api_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// putIndex defines the index I, which stores the field V.
func (n dotNetNode) putIndex(mapText, reduce string) (response string) {
	n.t.Helper()
	r := n.send("PUT admin/indexes", fmt.Sprintf(`{"Indexes":[{"Name":"I","Maps":[%q],"Reduce":%q,"Fields":{"V":{"Storage":"Yes"}}}]}`, mapText, reduce))
	if r.Status != http.StatusCreated {
		n.t.Fatal(r.Body)
	}
	return r.Body
}

func freshQuery(rql string) string {
	return fmt.Sprintf(`{"Query":%q,"WaitForNonStaleResults":true}`, rql)
}

// wantValues compares the sorted texts of the property V in the results of a query.
func (n dotNetNode) wantValues(rql string, want ...string) {
	n.t.Helper()
	var response struct {
		Message string
		Results []struct{ V json.RawMessage }
	}
	err := json.Unmarshal([]byte(n.send("POST queries", freshQuery(rql)).Body), &response)
	var got []string
	for _, row := range response.Results {
		got = append(got, string(row.V))
	}
	slices.Sort(got)
	if slices.Sort(want); err != nil || response.Message != "" || !slices.Equal(got, want) {
		n.t.Errorf("%s: got %v %s (%v), want %v", rql, got, response.Message, err, want)
	}
}

func TestDotNet_Projections(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"A":"2024-01-01T00:00:00.0000001Z","B":"2024-01-03T03:00:00.0000000Z"`)
	f := func(expression, want string) {
		t.Helper()
		n.wantValues("from Orders as o select { V: "+expression+" }", want)
	}
	f(`compareDates(o.A, o.B)`, `"-2.02:59:59.9999999"`)
	f(`compareDates(o.A, new Date('2024-01-01'), 'GreaterThan')`, `true`)
	f(`compareDates(o.A, o.Missing)`, `null`)
	f(`toStringWithFormat(o.B, 'd')`, `"01/03/2024"`)
	f(`toStringWithFormat(o.B, 'dd-MM')`, `"03-01"`)
	f(`toStringWithFormat(o.B, 'de-DE')`, `"03.01.2024 03:00:00"`)
	f(`toStringWithFormat(1234.5, 'N1', 'de-DE')`, `"1.234,5"`)
	n.expect("POST queries", freshQuery(`from Orders as o select { V: [{ O: load('o/1') }] }`), `"@id":"o/1"}}}]`)
	n.expect("POST queries", freshQuery(`from Orders as o select { V: compareDates(o.A, o.B) }`), `"V":-1`, "User-Agent", "rookery-go-client/1")
}

func TestDotNet_ComputedValuesKeepTheirTypes(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"T":"20:00:00","N":7`)
	n.put("o/2", `"T":"07:30:00","N":1`)
	n.putIndex(`from o in docs.Orders select new { V = new object[] { o.T + o.T, (double) o.N }, D = (double) o.N, T = o.T * 2 }`, "")
	n.wantValues(`from index I where D = 7 and T = '1.16:00:00' and T > 1000 select V`, `["1.16:00:00",7.0]`)
	n.expect("POST queries", freshQuery(`from index I select V`), `[1440000000000,7]`, "User-Agent", "rookery-go-client/1")
	n.send("DELETE indexes?name=I", "")
	n.putIndex(`from o in docs.Orders select new { K = 1, V = o.T }`,
		`from r in results group r by r.K into g select new { K = g.Key, V = TimeSpan.FromTicks(g.Sum(x => x.V.Ticks)) }`)
	n.wantValues(`from index I where V > '1.00:00:00'`, `"1.03:30:00"`)
}

func TestDotNet_IntegerDivision(t *testing.T) {
	n := startDotNet(t)
	const divide = `from o in docs.Orders select new { V = new[] { o.Age / 10, o.Price / 10 } }`
	n.put("o/1", `"Age":37,"Price":37.0`)
	if response := n.putIndex(divide, ""); !strings.Contains(response, "Indexing.IntegerDivision") {
		t.Errorf("got %s, want a warning", response)
	}
	n.wantValues("from index I select V", "[3.7,3.7]")
	n.send("PUT admin/configuration/settings", `{"Indexing.IntegerDivision":"true"}`)
	n.wantValues("from index I select V", "[3,3.7]")

	n.send("DELETE indexes?name=I", "")
	n.putIndex(`from o in docs.Orders select new { K = 1, A = o.Age + 0, P = o.Price + 0, V = 0 }`, `from r in results group r by r.K
		into g let A = g.Sum(x => x.A) let P = g.Sum(x => x.P) select new { K = g.Key, A, P, V = new[] { A / 10, P / 10 } }`)
	n.wantValues("from index I", "[3,3.7]")

	n.send("DELETE indexes?name=I", "")
	n.send("PUT admin/configuration/settings", `{"Indexing.IntegerDivision":"false"}`)
	n.send("POST smuggler/import?from=ravendb", `{"BuildVersion":54,"Indexes":[{"Type":"Map","IndexDefinition":{"Name":"I","Maps":["`+divide+`"],
		"Fields":{"V":{"Storage":"Yes"}}}}]}`)
	n.putIndex(divide, "") // The application deploys its definitions at each start.
	n.wantValues("from index I select V", "[3,3.7]")
}

func TestDotNet_SearchWithoutFullText(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"V":"Red"`)
	n.put("o/2", `"V":"Red Wine"`)
	n.putIndex(`from o in docs.Orders select new { o.V }`, "")
	n.wantValues(`from index I where search(V, 'RED green')`, `"Red"`)
	n.wantValues(`from index I where search(V, 'red wine', and)`, `"Red Wine"`)
	n.wantValues(`from index I where search(V, 'Re* *INE', and)`, `"Red Wine"`)
}

func TestDotNet_DynamicFieldsInAnyOrder(t *testing.T) {
	n := startDotNet(t)
	modes := []string{`"Search"`, `"Exact"`, `"Default"`, `"No"`, `"Exact","Search"`}
	for first := range modes {
		n.send("DELETE indexes?name=I", "")
		for i := range modes {
			v := (first + i) % len(modes)
			n.put(fmt.Sprint("o/", v), fmt.Sprintf(`"V":%d,"Modes":[%s]`, v, modes[v]))
		}
		n.putIndex(`from o in docs.Orders select new { _ = o.Modes.Select(m => CreateField("F", "Red Wine", o.V == 2, m)) }`, "")
		n.wantValues(`from index I where search(F, 'wine')`, "0", "4")
		n.wantValues(`from index I where F = 'Red Wine'`, "1", "2", "4")
		n.wantValues(`from index I where F = 'red wine'`, "2")
		n.wantValues(`from index I where exists(F) and not startsWith(F, 'win')`, "1", "2")
		n.wantValues(`from index I select F as V`, `"Red Wine"`, "null", "null", "null", "null")
	}
}

// The largest group needs several levels of partial results. The expected values come from the sizes.
func TestDotNet_ReduceWithWhereAndFrom(t *testing.T) {
	const group, total = "from r in results group r by r.K into g ", "select new { K = g.Key, N = g.Sum(x => x.N), V = g.Sum(x => x.N) }"
	when := func(ok bool, values ...int) []int { return map[bool][]int{true: values}[ok] }
	for reduce, model := range map[string]func(size int) []int{
		"from r in results where r.N == 1 && r.V > 2 group r by r.K into g " + total:      func(n int) []int { return when(n > 2, n-2) },
		group + "where g.Sum(x => x.N) > 1000 " + total:                                   func(n int) []int { return when(n > 1000, n) },
		group + "where g.Count() > 1000 " + total:                                         func(n int) []int { return when(n > 1000, n) },
		group + total + " into t where t.N < 10 select t":                                 func(n int) []int { return when(n < 10, n) },
		"from r in results from k in new[] { r.K, -r.K } group r by k into g " + total:    func(n int) []int { return []int{n, n} },
		group + "from x in g where x.V <= 3 select new { x.K, x.N, V = g.Count() - x.V }": func(n int) []int { return []int{n - 1, n - 2, n - 3}[:min(n, 3)] },
		"results.GroupBy(r => r.K).Where(g => g.Max(x => x.V) > 2).Select(g => new { K = g.Key, N = 1 / (g.Max(x => x.V) > 2 ? 1 : 0), V = g.Max(x => x.V) })": func(n int) []int {
			return when(n > 2, n)
		},
	} {
		t.Run("", func(t *testing.T) {
			n := startDotNet(t)
			n.putIndex(`from o in docs.Orders from V in Enumerable.Range(o.From, o.Size) select new { o.K, N = 1, V }`, reduce)
			for _, sizes := range [][]int{{1500, 1, 5}, {2, 1200, 0}} {
				var commands, want []string
				for k, size := range sizes {
					for from := 0; from < 1500; from += 3 {
						commands = append(commands, fmt.Sprintf(`{"Type":"PUT","Id":"%d/%d","Document":{"K":%[1]d,"From":%d,"Size":%d,`+
							`"@metadata":{"@collection":"Orders"}}}`, k+1, from+1, max(0, min(3, size-from))))
					}
					for _, v := range when(size > 0, model(size)...) {
						want = append(want, strconv.Itoa(v))
					}
				}
				n.send("POST bulk_insert", "["+strings.Join(commands, ",")+"]")
				n.wantValues("from index I", want...)
			}
			n.expect("GET indexes/errors", "", `"Errors":[]`)
		})
	}
}

func TestDotNet_OutputCollectionOmitsFilteredGroups(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"K":1`)
	n.put("o/2", `"K":2`)
	n.send("PUT admin/indexes", `{"Indexes":[{"Name":"I","OutputReduceToCollection":"Out","Maps":["from o in docs.Orders select new { V = o.K }"],
		"Reduce":"from r in results group r by r.V into g where g.Key > 1 select new { V = g.Key }"}]}`)
	n.wantValues("from index I", "2")
	n.wantValues("from Out", "2")
}

func TestDotNet_ScriptsSeeStoredFields(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"N":2`)
	n.putIndex(`from o in docs.Orders from i in new[] { 10, 20 } select new { V = o.N * i }`, "")
	n.wantValues("from index I as x select { V: x.V }", "20", "40")
	n.wantValues("from index I as x select distinct { V: x.V + x.N }", "22", "42")
}

func TestDotNet_DynamicFieldWhoseFirstValueIsOnlyStored(t *testing.T) {
	n := startDotNet(t)
	n.put("o/1", `"V":"x"`)
	n.put("o/2", `"V":"y"`)
	n.putIndex(`from o in docs.Orders select new { _ = CreateField("F", o.V,
		new CreateFieldOptions { Indexing = o.V == "x" ? FieldIndexing.No : FieldIndexing.Default }) }`, "")
	n.wantValues("from index I where F > 'a' and lucene(F, 'y') order by F", `"y"`)
	n.expect("POST queries", freshQuery("from index I select facet(F)"), `"Range":"y"`)
}
