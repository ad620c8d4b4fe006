package api_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestPutIndexes_WarnsAboutCompoundFieldsWithoutEffect(t *testing.T) {
	n := startDotNet(t)
	for declared, want := range map[string]string{
		`[["A","B"]]`:                 "",
		`null`:                        "",
		`[{"A":1}]`:                   "the value is ignored",
		`[["A","B"],["A","b"]]`:       "list 2 is ignored",
		`[["A","A","A","A","A","B"]]`: "only its first 4 fields",
	} {
		got := n.send("PUT admin/indexes",
			`{"Indexes":[{"Name":"I","Maps":["from o in docs.Orders select new { o.A, o.B }"],"CompoundFields":`+declared+`}]}`).Body
		if !strings.Contains(got, want) || strings.Contains(got, "Warnings") != (want != "") {
			t.Errorf("%s: got %s, want the warning %q", declared, got, want)
		}
	}
}

// Keyset paging needs the order to agree with the conditions, in which a date equals its midnight.
func TestQuery_BreaksTiesBetweenDateAndMidnight(t *testing.T) {
	n := startDotNet(t)
	for i, at := range []string{
		"2024-04-30T00:00:00Z", "2024-05-01T00:00:00Z", "2024-05-01", "2024-05-01T02:00:00+02:00", "2024-05-01",
		"2024-05-01T09:00:00Z", "2024-05-02",
	} {
		n.put(fmt.Sprint("o/", i), fmt.Sprintf(`"K":1,"At":%q,"V":%d`, at, i))
	}
	n.putIndex("from o in docs.Orders select new { o.K, o.At, o.V }", "")
	for start := range 7 {
		for _, query := range []string{"from index I order by At, id()", "from index I order by K, At, V", "from Orders order by At, V + 0"} {
			n.wantValues(fmt.Sprintf("%s limit %d, 1", query, start), fmt.Sprint(start))
		}
		n.wantValues(fmt.Sprintf("from index I order by At desc, id() desc limit %d, 1", start), fmt.Sprint(6-start))
	}
}

func TestQuery_AggregatesAcrossTimeSeries(t *testing.T) {
	n := startDotNet(t)
	n.put("o/none", `"K":1`)
	for i := range 2 {
		n.put(fmt.Sprint("o/", i), fmt.Sprint(`"K":`, i))
		n.send(fmt.Sprint("POST timeseries?docId=o/", i), fmt.Sprintf(`{"Name":"Heat","Appends":[
			{"Timestamp":"2024-05-01T08:00:00Z","Values":[1]},{"Timestamp":"2024-05-01T08:30:00Z","Values":[10]},
			{"Timestamp":"2024-05-01T09:00:00Z","Values":[%d]}]}`, 100+i))
	}
	const hours = "from Orders as o unnest timeseries(from o.Heat group by 1 hour select sum()) as h group by h.From "
	n.wantValues(hours+"order by V select sum(h.Sum[0]) as V limit 1", "22")
	n.wantValues(hours+"order by V select sum(h.Sum[0]) as V limit 1, 5", "201")
	const entries = "from Orders as o unnest timeseries(from Heat) as e "
	n.wantValues(entries+"where o.K = 1 and e.Values[0] > 5 select count() as V", "2")
	n.wantValues(entries+"order by e.Values[0] desc select e.Values[0] + o.K as V limit 1", "102")
	const days = "from Orders unnest timeseries(from Heat group by 1 day select sum() offset '-05:00') as d "
	n.wantValues(days+"select date_part('day', d.From, 'America/New_York') as V limit 1", "1")
	n.wantValues(days+"select d.To as V limit 1", `"2024-05-02T00:00:00.0000000-05:00"`)
	n.wantValues("from Orders unnest timeseries(from Heat offset '05:30') as e "+
		"where e.Timestamp = '2024-05-01T08:00:00Z' select count() as V", "2")
}
