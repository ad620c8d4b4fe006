//go:build unix

package chaos_test

import (
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

const (
	// writeEvery keeps a run of half an hour to some 100,000 documents a database, which the check holds in memory.
	writeEvery = 25 * time.Millisecond
	// writeTimeout is how long a writer waits for a paused node.
	writeTimeout = 2 * time.Second
	countersID   = "counters"
	// expiringPrefix begins the IDs of documents that the expiration task has to delete.
	expiringPrefix = "expiring/"
)

// outcome is what must be true of a document in the end.
type outcome int

const (
	unknown outcome = iota // a write or delete was not acknowledged
	stored
	deleted
)

// writer writes to one database on one node, whatever happens to that. Each of its documents has an ID of its own.
type writer struct {
	cluster *nodes.Cluster
	db      string
	node    int

	documents        map[string]outcome
	counted, doubted int // increments of its counter that were acknowledged, and that were not
}

func (w *writer) run(ctx context.Context) {
	clock := time.NewTicker(writeEvery)
	defer clock.Stop()
	var last struct{ ID, ChangeVector string } // the newest document that was acknowledged
	for n := 0; ; n++ {
		select {
		case <-clock.C:
		case <-ctx.Done():
			return
		}
		id := fmt.Sprintf("%s/%d", nodes.Tag(w.node), n)
		switch {
		case n%10 == 3 && last.ID != "":
			// With the change vector, a new replica that does not have the document yet refuses instead of deleting nothing.
			w.documents[last.ID] = unknown
			if w.send(ctx, nodes.Object{"Type": "DELETE", "Id": last.ID, "ChangeVector": last.ChangeVector}, nil) {
				w.documents[last.ID] = deleted
			}
			last.ID = ""
		case n%10 == 6:
			increment := nodes.Object{"DocumentId": countersID, "Operations": []nodes.Object{{"Type": "Increment", "CounterName": nodes.Tag(w.node), "Delta": 1}}}
			if w.send(ctx, nodes.Object{"Type": "Counters", "Id": countersID, "Counters": increment}, nil) {
				w.counted++
			} else {
				w.doubted++
			}
		case n%10 == 9:
			w.send(ctx, nodes.Put(expiringPrefix+id, nodes.Object{"@metadata": nodes.Object{"@expires": time.Now().Add(2 * time.Second).UTC().Format(time.RFC3339)}}), nil)
		default:
			var response struct {
				Results []struct {
					ChangeVector string `json:"@change-vector"`
				}
			}
			w.documents[id] = unknown
			if w.send(ctx, nodes.Put(id, nodes.Object{"Written": id}), &response) {
				w.documents[id], last.ID, last.ChangeVector = stored, id, response.Results[0].ChangeVector
			}
		}
	}
}

// send reports whether a command was acknowledged.
func (w *writer) send(ctx context.Context, command nodes.Object, response any) bool {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return w.cluster.Do(ctx, w.node, "POST /databases/"+w.db+"/bulk_docs", nodes.Batch(command), response) == nil
}
