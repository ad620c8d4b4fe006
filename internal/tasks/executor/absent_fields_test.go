package executor_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/executor"
)

func nonStaleRequest(text string) executor.Request {
	request := executor.NewRequest(text, nil)
	request.Freshness = executor.Freshness{Wait: true, Timeout: time.Minute}
	return request
}

func (n *node) wantResultCount(text string, want int) {
	n.t.Helper()
	if ids := n.queryIDs(nonStaleRequest(text)); len(ids) != want {
		n.t.Errorf("%s: found %v, want %d results", text, ids, want)
	}
}

var provisionalSuffix = regexp.MustCompile(`/Provisional-\w+$`)

// wantIndexes checks the names of this node's indexes. want lists them without the prefix
// "Auto/Shops/", separated by spaces; a trailing "?" marks a provisional index. All other indexes
// must be in the database record.
func (n *node) wantIndexes(want string) {
	n.t.Helper()
	var names []string
	record, _ := n.cluster.State().Database("db1")
	for _, idx := range n.db.Indexes().All() {
		names = append(names, provisionalSuffix.ReplaceAllString(strings.TrimPrefix(idx.Name(), "Auto/Shops/"), "?"))
		if inRecord := strings.Contains(string(record.Field("AutoIndexes")), fmt.Sprintf("%q", idx.Name())); inRecord == provisionalSuffix.MatchString(idx.Name()) {
			n.t.Errorf("%s is in the database record = %t, want true unless the index is provisional", idx.Name(), inRecord)
		}
	}
	if got := strings.Join(names, " "); got != want {
		n.t.Errorf("the indexes are %q, want %q", got, want)
	}
}

// Queries on an empty collection create no index. The field Closed is left out of the auto-index
// until a document has it, and the field Rank, which no document ever has, is always left out.
func TestQuery_KeepsAbsentFieldsOutOfTheIndex(t *testing.T) {
	n := startNode(t)
	n.wantResultCount("from Shops where City = 'Ulm' order by Size", 0)
	n.wantResultCount("from Shops group by City", 0)
	n.wantIndexes("")
	n.putShops()
	n.wantResultCount("from Shops where City = 'Ulm' and not exists(Closed)", 2)
	n.wantResultCount("from Shops where Closed = true", 0)
	n.wantResultCount("from Shops order by Closed", 3)
	n.wantIndexes("ByCity")
	n.put("shops/1", `{"City":"Ulm","Closed":true,"@metadata":{"@collection":"Shops"}}`)
	n.wantResultCount("from Shops where City = 'Ulm' and not exists(Closed) order by Rank", 1)
	n.wantIndexes("ByCity ByCityAndClosed")
}

// The field appears after it was proven absent, while the query is waiting for an index that lacks
// it.
func TestQuery_DetectsFieldAddedWhileWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.putShops()
		n.wantResultCount("from Shops where City = 'Ulm'", 2)
		n.db.Indexes().Pause()
		n.put("shops/4", `{"City":"Bonn","@metadata":{"@collection":"Shops"}}`)
		go n.wantResultCount("from Shops where City = 'Ulm' and not exists(Closed)", 2)
		synctest.Wait()
		n.put("shops/5", `{"City":"Ulm","Closed":true,"@metadata":{"@collection":"Shops"}}`)
		n.db.Indexes().Resume()
		synctest.Wait()
		n.wantIndexes("ByCity ByCityAndClosed")
	})
}

// No document has the field Closed, nor the deliberately misspelled fields city and Sise, so the
// first three queries get provisional indexes. The first query uses no other field, so its index is
// the one named "Byid()". A provisional index is dropped after 30 minutes without a query.
func TestQuery_ProvisionalIndexesExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t)
		n.putShops()
		wantIndexesAfter := func(d time.Duration, want string) {
			t.Helper()
			<-time.After(d)
			n.must(n.db.Indexes().DropUnusedProvisional())
			n.wantIndexes(want)
		}
		n.wantResultCount("from Shops order by Closed", 3)
		n.wantResultCount("from Shops group by city", 1)
		n.wantResultCount("from Shops group by City select sum(Sise)", 2)
		n.wantResultCount("from Shops group by City", 2)
		wantIndexesAfter(29*time.Minute, "ByCountAndSiseReducedByCity? ByCountReducedByCity ByCountReducedBycity? Byid()?")
		n.wantResultCount("from Shops group by city", 1)
		wantIndexesAfter(time.Minute, "ByCountReducedByCity ByCountReducedBycity?")
		wantIndexesAfter(30*time.Minute, "ByCountReducedByCity")
		// an index that is needed again after it expired is kept for longer, so that it is not
		// rebuilt each time
		n.wantResultCount("from Shops group by city", 1)
		wantIndexesAfter(40*time.Minute, "ByCountReducedByCity ByCountReducedBycity?")
	})
}
