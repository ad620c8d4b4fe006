package released

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// writeData creates the two data directories of a release under dir.
func writeData(binary, testdata, dir string, p profile) error {
	queries, err := readQueries(testdata)
	if err != nil {
		return err
	}
	lines, err := readLines(filepath.Join(testdata, "data.txt"))
	if err != nil {
		return err
	}
	stopped, killed := p.split(lines)
	stopped.requests = append(stopped.requests, generatedRequests(p)...)
	if err := writeStopped(binary, filepath.Join(dir, "stopped"), stopped, queries); err != nil {
		return err
	}
	return writeKilled(binary, filepath.Join(dir, "killed"), killed, queries, p)
}

// send sends the requests of c to a server.
func (c content) send(s *server) error {
	for _, line := range c.requests {
		method, rest, _ := strings.Cut(line, " ")
		path, body, _ := strings.Cut(rest, " ")
		if _, err := s.requestOK(method, path, body); err != nil {
			return err
		}
	}
	return nil
}

// writeStopped creates a data directory with the given content. It waits until the time series have
// been rolled up and the indexes are up to date, and stops the server cleanly.
func writeStopped(binary, dir string, c content, queries []query) error {
	s, err := start(binary, dir)
	if err != nil {
		return err
	}
	defer s.kill()
	if err := c.send(s); err != nil {
		return err
	}
	if err := errors.Join(
		s.awaitResponse("/databases/Shop/timeseries/stats?docId=users/1", `"HeartRate@ByDay","NumberOfEntries":40,`,
			`"HeartRate@ByMonth","NumberOfEntries":2,`),
		s.awaitResponse("/databases/Shop/timeseries/stats?docId=users/2", `"Steps@ByMonth"`, `"INC:Clicks@ByMonth"`),
		writeCompactBodies(s),
		runQueries(s, queries, c.databases...),
	); err != nil {
		return err
	}
	return s.stop()
}

// writeCompactBodies fills a collection far enough for a dictionary, and then writes until that is in use.
func writeCompactBodies(s *server) error {
	const format = `{"Id":"t/%d","Type":"PUT","Document":{"Seat":%d,"Note":"valid for one ride","@metadata":{"@collection":"Tickets"}}}`
	var stats struct {
		Collections map[string]struct{ DocumentsSize, DocumentsSizeBeforeCompression struct{ SizeInBytes int } }
	}
	for count, start := 1024, time.Now(); time.Since(start) < time.Minute; count = 1 {
		tickets := make([]string, count)
		for i := range tickets {
			tickets[i] = fmt.Sprintf(format, i, i/100)
		}
		_, writeErr := s.requestOK("POST", "/databases/Menu/bulk_insert", "["+strings.Join(tickets, ",")+"]")
		text, err := s.requestOK("GET", "/databases/Menu/collections/stats/detailed", "")
		if err := errors.Join(writeErr, err, json.Unmarshal(text, &stats)); err != nil {
			return err
		}
		if c := stats.Collections["Tickets"]; c.DocumentsSize != c.DocumentsSizeBeforeCompression {
			return nil
		}
		<-time.After(10 * writeInterval)
	}
	return errors.New("the server does not compress a collection of 1,024 documents")
}

// generatedRequests returns the requests that are too long for data.txt: large values, and enough
// data for compression dictionaries and rollups.
//
// The large values are a string, an array, an object and an attachment. The object has eight
// properties, whose names are made from the first words of text. The first seven hold 130,000 bytes
// of text each, and the last holds 0.
func generatedRequests(p profile) []string {
	text := strings.Repeat("Owls see well at night, and hear better. ", 26000) // 1 MB
	list := make([]string, p.largeListItems)
	for i := range list {
		list[i] = fmt.Sprintf(`{"N":%d,"V":%d.50}`, i, i%100)
	}
	largeObject := `{"` + strings.Join(strings.Fields(text)[:8], `":"`+text[:130000]+`","x`) + `":0}`
	requests := []string{
		`PUT /databases/Shop/docs?id=large/text {"Text":"` + text + `","@metadata":{"@collection":"Large"}}`,
		`PUT /databases/Shop/docs?id=large/list {"List":[` + strings.Join(list, ",") + `],"@metadata":{"@collection":"Large"}}`,
		`PUT /databases/Shop/docs?id=large/words {"Words":` + largeObject + `,"@metadata":{"@collection":"Large"}}`,
		"PUT /databases/Shop/attachments?id=large/text&name=large.txt " + text[:500000],
	}
	var shopOrders, smallOrders, heartRates []string
	for i := range 60 {
		shopOrders = append(shopOrders, fmt.Sprintf(`{"Id":"orders/%d-A","Type":"PUT","Document":{"Product":"products/%s","Quantity":%d,"@metadata":{"@collection":"Orders"}}}`,
			i, []string{"tea", "coffee", "ink"}[i%3], i))
	}
	for i := range p.smallOrders {
		smallOrders = append(smallOrders, fmt.Sprintf(`{"Id":"orders/%d","Type":"PUT","Document":{"Number":%d,"City":%q,"Total":%d.%02d,"Note":"delivered to the door, as always","@metadata":{"@collection":"Orders"}}}`,
			i, i, []string{"London", "Wien", "Bologna", "Łódź"}[i%4], i*7, i%100))
	}
	first := time.Date(2025, 11, 1, 0, 0, 0, 0, time.UTC)
	for i := range 8 * 40 { // every three hours for 40 days: enough for daily and monthly rollups
		at := first.Add(time.Duration(3*i) * time.Hour).Format("2006-01-02T15:04:05.0000000Z")
		heartRates = append(heartRates, fmt.Sprintf(`{"Timestamp":%q,"Values":[%d.5,%d],"Tag":"watches/%d"}`, at, 60+i%41, i%2, i%3))
	}
	return append(requests,
		"POST /databases/Shop/bulk_insert ["+strings.Join(shopOrders, ",")+"]",
		"POST /databases/Small/bulk_insert ["+strings.Join(smallOrders, ",")+"]",
		`POST /databases/Shop/timeseries?docId=users/1 {"Name":"HeartRate","Appends":[`+strings.Join(heartRates, ",")+"]}")
}

// runQueries runs the queries of the given databases. This creates the auto-indexes, and waits for
// all indexes.
func runQueries(s *server, queries []query, databases ...string) error {
	for _, database := range databases {
		for _, q := range queries {
			if q.database != database {
				continue
			}
			if _, err := s.requestOK("POST", "/databases/"+database+"/queries", q.body()); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	writeInterval       = 5 * time.Millisecond // lets the indexes keep up, and keeps the archive small
	killedDocumentCount = 150                  // documents in each database, which are overwritten in turn
)

// writeKilled creates a data directory with the given content. It then writes to the busy databases
// of the profile, one document at a time, and kills the server while the writes are in progress.
func writeKilled(binary, dir string, c content, queries []query, p profile) error {
	s, err := start(binary, dir)
	if err != nil {
		return err
	}
	defer s.kill()
	for _, name := range p.busy {
		for _, r := range [][3]string{
			{"PUT", "/admin/databases?name=" + name, fmt.Sprintf(`{"DatabaseName":%q,"Encrypted":%t}`, name, name == "KilledSecret")},
			{
				"PUT", "/databases/" + name + "/indexes",
				`{"Indexes":[{"Name":"Entries/ByAmount","Maps":["map('Entries', e => ({ Amount: e.Amount }))"]}]}`,
			},
			{"POST", "/databases/" + name + "/admin/revisions/config", `{"Default":{}}`},
		} {
			if _, err := s.requestOK(r[0], r[1], r[2]); err != nil {
				return err
			}
		}
	}
	if err := runQueries(s, queries, p.busy...); err != nil {
		return err
	}
	if err := errors.Join(c.send(s), runQueries(s, queries, c.databases...)); err != nil {
		return err
	}
	acknowledged := make([]atomic.Int64, len(p.busy))
	var writers sync.WaitGroup
	for i, name := range p.busy {
		writers.Go(func() { writeEntries(s, name, &acknowledged[i]) }) // runs until the server is killed
	}
	for i := range acknowledged {
		if err := pollUntil(func() bool { return acknowledged[i].Load() >= p.writesBeforeKill }); err != nil {
			return err
		}
	}
	s.kill()
	writers.Wait()
	return checkAcknowledged(binary, dir, p.busy, acknowledged)
}

// writeEntries writes documents and increments their counters until a request fails. It overwrites
// killedDocumentCount documents in turn, and their field Round counts the completed passes.
// acknowledged is the number of writes for which both requests have succeeded.
func writeEntries(s *server, database string, acknowledged *atomic.Int64) {
	ticker := time.NewTicker(writeInterval)
	defer ticker.Stop()
	for n := int64(0); ; n++ {
		id := fmt.Sprintf("entries/%d", n%killedDocumentCount)
		document := fmt.Sprintf(`{"Kind":%q,"Amount":%d,"Round":%d,"@metadata":{"@collection":"Entries"}}`,
			[]string{"in", "out"}[n%2], n*7%101, n/killedDocumentCount)
		counter := fmt.Sprintf(`{"Documents":[{"DocumentId":%q,"Operations":[{"Type":"Increment","CounterName":"writes"}]}]}`, id)
		if _, err := s.requestOK("PUT", "/databases/"+database+"/docs?id="+id, document); err != nil {
			return
		}
		if _, err := s.requestOK("POST", "/databases/"+database+"/counters", counter); err != nil {
			return
		}
		acknowledged.Store(n + 1)
		<-ticker.C
	}
}

// checkAcknowledged checks that the last acknowledged write of writeEntries to each database is
// stored. It opens a copy of dir, because opening changes the files.
func checkAcknowledged(binary, dir string, names []string, acknowledged []atomic.Int64) error {
	copyDir, err := os.MkdirTemp("", "rookery-killed-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(copyDir)
	archive, data := filepath.Join(copyDir, "data.tar.gz"), filepath.Join(copyDir, "data")
	if err := errors.Join(pack(dir, archive), unpack(archive, data)); err != nil {
		return err
	}
	s, err := start(binary, data)
	if err != nil {
		return err
	}
	defer s.kill()
	for i, name := range names {
		last := acknowledged[i].Load() - 1
		if err := s.awaitResponse(fmt.Sprintf("/databases/%s/docs?id=entries/%d", name, last%killedDocumentCount),
			fmt.Sprintf(`"Round":%d`, last/killedDocumentCount)); err != nil {
			return err
		}
	}
	return nil
}
