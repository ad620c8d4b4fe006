package query_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// newHeartRateDatabase returns the shop database with two people and two watches added. people/1
// has a HeartRate series of eight entries, one every 20 minutes from 09:50 UTC on 2024-03-01. Entry
// i has the values 60+i and i, and the tags alternate between watches/a and watches/b.
func newHeartRateDatabase(t testing.TB) *testDatabase {
	t.Helper()
	d := newShopDatabase(t)
	d.putText(t, "people/1", `{"Name":"Ann","Doctor":"people/2","@metadata":{"@collection":"People"}}`)
	d.putText(t, "people/2", `{"Name":"Bob","Since":"2024-03-01T11:50:00","@metadata":{"@collection":"People"}}`)
	d.putText(t, "watches/a", `{"Model":"old","@metadata":{"@collection":"Watches"}}`)
	d.putText(t, "watches/b", `{"Model":"new","@metadata":{"@collection":"Watches"}}`)
	begin := timeseries.InstantOf(time.Date(2024, 3, 1, 9, 50, 0, 0, time.UTC))
	var entries []timeseries.Entry
	for i := range 8 {
		tag := [...]string{"watches/a", "watches/b"}[i%2]
		entries = append(entries, timeseries.Entry{At: begin + timeseries.Instant(i*20*60_000), Values: []float64{float64(60 + i), float64(i)}, Tag: tag})
	}
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.ChangeSeries(tx, bundle.SeriesChange{ID: "people/1", Name: "HeartRate", Appends: entries})
		return err
	})
	return d
}

// wantSeries takes the body of timeseries(…) and its expected result. The helpers entry and bucket
// build the JSON of one raw entry and of one aggregated bucket, from clock times on 2024-03-01. The
// last argument of bucket is the value of Count, followed by the properties of the measures.
func TestSelect_TimeSeries(t *testing.T) {
	d := newHeartRateDatabase(t)
	wantSeries := func(series, want string) {
		t.Helper()
		d.wantRows(t, "from People as p where id() = 'people/1' select timeseries("+series+") as s, p.Name",
			`{"from":"2024-03-01T10:00:00Z","n":66}`, `{"s":`+want+`,"Name":"Ann"}`)
	}
	const emptyResult = `{"Count":0,"Results":[]}`
	entry := func(clock, tag, values string) string {
		return `{"Timestamp":"2024-03-01T` + clock + `:00.0000000Z","Tag":"watches/` + tag + `","Values":[` + values + `],"IsRollup":false}`
	}
	wantSeries("from HeartRate where Value > 65", `{"Results":[`+entry("11:50", "a", "66,6")+`,`+entry("12:10", "b", "67,7")+`],"Count":2}`)
	wantSeries("from p.heartrate where Values[1] <= 2 and Tag = 'WATCHES/A'", `{"Results":[`+entry("09:50", "a", "60,0")+`,`+entry("10:30", "a", "62,2")+`],"Count":2}`)
	wantSeries("from HeartRate load Tag as w where w.Model = 'new' and not Value < 66", `{"Results":[`+entry("12:10", "b", "67,7")+`],"Count":1}`)
	wantSeries("from HeartRate between $from and '2024-03-01T10:10:00' scale 2 offset '01:00'", `{"Results":[`+entry("11:10", "b", "122,2")+`],"Count":1}`)
	wantSeries("from HeartRate last 20 min where Value in ($n, 60)", `{"Results":[`+entry("11:50", "a", "66,6")+`],"Count":1}`)
	wantSeries("from HeartRate first 20 min where Timestamp > $from", `{"Results":[`+entry("10:10", "b", "61,1")+`],"Count":1}`)
	wantSeries("from Nothing", emptyResult)
	bucket := func(from, to, key, countsAndMeasures string) string {
		return `{"From":"2024-03-01T` + from + `:00.0000000Z","To":"2024-03-01T` + to + `:00.0000000Z","Key":` + key + `,"Count":` + countsAndMeasures + `}`
	}
	wantSeries("from HeartRate group by 1 hour select max(), count()", `{"Results":[`+bucket("09:00", "10:00", "null", `[1,1],"Max":[60,0]`)+`,`+
		bucket("10:00", "11:00", "null", `[3,3],"Max":[63,3]`)+`,`+bucket("11:00", "12:00", "null", `[3,3],"Max":[66,6]`)+`,`+
		bucket("12:00", "13:00", "null", `[1,1],"Max":[67,7]`)+`],"Count":8}`)
	wantSeries("from HeartRate select min(), average()", `{"Results":[`+bucket("09:50", "12:10", "null", `[8,8],"Min":[60,0],"Average":[63.5,3.5]`)+`],"Count":8}`)
	wantSeries("from HeartRate between null and $from group by 1d", `{"Results":[{"From":"2024-03-01T00:00:00.0000000Z","To":"2024-03-02T00:00:00.0000000Z","Key":null,`+
		`"Count":[1,1],"Min":[60,0],"Max":[60,0],"First":[60,0],"Last":[60,0],"Average":[60,0],"Sum":[60,0]}],"Count":1}`)
	// Days in a time zone where it is still February at 09:50 UTC.
	wantSeries("from HeartRate group by 1 day select sum() offset '-10:00'", `{"Results":[`+
		`{"From":"2024-02-29T00:00:00.0000000Z","To":"2024-03-01T00:00:00.0000000Z","Key":null,"Count":[1,1],"Sum":[60,0]},`+
		`{"From":"2024-03-01T00:00:00.0000000Z","To":"2024-03-02T00:00:00.0000000Z","Key":null,"Count":[7,7],"Sum":[448,28]}],"Count":8}`)
	// The where clause leaves only the entries at 10:10 and 11:10, so the bucket between them is
	// interpolated.
	wantSeries("from HeartRate where Value in (61, 64) group by 30 min with interpolation(linear) select first()", `{"Results":[`+
		bucket("10:00", "10:30", "null", `[1,1],"First":[61,1]`)+`,`+bucket("10:30", "11:00", "null", `[0,0],"First":[62.5,2.5]`)+`,`+
		bucket("11:00", "11:30", "null", `[1,1],"First":[64,4]`)+`],"Count":2}`)
	wantSeries("from HeartRate load Tag as w group by 1 month, w.Model select last()",
		`{"Results":[{"From":"2024-03-01T00:00:00.0000000Z","To":"2024-04-01T00:00:00.0000000Z",`+
			`"Key":"new","Count":[4,4],"Last":[67,7]},{"From":"2024-03-01T00:00:00.0000000Z","To":"2024-04-01T00:00:00.0000000Z","Key":"old","Count":[4,4],"Last":[66,6]}],"Count":8}`)
}

func TestSelect_DeclaredTimeSeries(t *testing.T) {
	d := newHeartRateDatabase(t)
	const maxResult = `{"Results":[{"From":"2024-03-01T09:50:00.0000000Z","To":"2024-03-01T12:10:00.0000000Z","Key":null,"Count":[8,8],"Max":[67,7]}],"Count":8}`
	const declareMax = "declare timeseries most(p) { from p.HeartRate select max() } "
	d.wantRows(t, declareMax+"from People as p where id() = 'people/1' select most(p) as m", "", `{"m":`+maxResult+`}`)
	// Without an alias, the result is the row itself.
	d.wantRows(t, declareMax+"from People as p where id() = 'people/1' select most(p)", "", maxResult)
	// Called from JavaScript, and with the ID of another document.
	d.wantRows(t, declareMax+"from People as p where id() = 'people/2' select { m: most('people/1').Results[0].Max[0], none: most(p).Count }",
		"", `{"m":67,"none":0}`)
	d.wantRows(t, "declare timeseries part(p, from, to) { from p.HeartRate between from and to } from People as p where id() = 'people/1' "+
		"select { n: part(p, '2024-03-01T12:00:00', null).Count }", "", `{"n":1}`)
	d.wantRows(t, "from People as p where id() = 'people/1' select { n: timeseries(p, 'HeartRate').get().filter(e => e.Value > 65).map(e => e.Tag) }", "",
		`{"n":["watches/a","watches/b"]}`)
}

// The ends of a range may be fields of the row, of a loaded document, or of a document passed to a
// declared time series. Since is 11:50 in people/2. No document has the field Gone, which therefore
// leaves its end of the range open.
func TestSelect_TimeSeriesBetweenFields(t *testing.T) {
	d := newHeartRateDatabase(t)
	wantSeries := func(declare, series, want string) {
		t.Helper()
		d.wantRows(t, declare+"from People as p where id() = 'people/1' load p.Doctor as d select "+series+" as s", "", `{"s":`+want+`}`)
	}
	const bucket = `{"Results":[{"From":"2024-03-01T%s:00.0000000Z","To":"2024-03-01T%s:00.0000000Z","Key":null,"Count":[%d,%[3]d]}],"Count":%[3]d}`
	wantSeries("", "timeseries(from p.HeartRate between d.Since and p.Gone select count())", fmt.Sprintf(bucket, "11:50", "12:10", 2))
	wantSeries("", "timeseries(from p.HeartRate between null and d.Since select count())", fmt.Sprintf(bucket, "09:50", "11:50", 7))
	wantSeries("declare timeseries since(a, b) { from a.HeartRate between b.Since and b.Gone select count() } ", "since(p, d)", fmt.Sprintf(bucket, "11:50", "12:10", 2))
}

func TestSelect_RejectsInvalidTimeSeries(t *testing.T) {
	wantError := func(series, want string) {
		t.Helper()
		if _, err := planQuery(t, "from People select timeseries("+series+")", ""); err == nil || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", series, err, want)
		}
	}
	const fields = "; use Value, Values[n], Tag, Timestamp, or the tag's document after load Tag as …"
	wantError("from X where Price > 1", "line 1, column 44: entries have no Price"+fields)
	wantError("from X where Value > 'a'", "line 1, column 52: time series values can only be compared with numbers, not with 'a'")
	wantError("from X between 'now' and null", "line 1, column 46: 'now' is not a valid date; write one as '2024-03-01T10:00:00Z'")
	wantError("from q.X", `line 1, column 36: "q" is not a known alias; write from HeartRate, or qualify it with a from or load alias; put names with dots in quotes`)
	wantError("from X group by 1h, Colour",
		"line 1, column 51: entries cannot be grouped by Colour; group by the tag, or by a field of its document after load Tag as …")
	wantError("from X offset 'soon'", `line 1, column 45: "soon" is not a valid time offset; write hours and minutes: '03:00'`)
}
