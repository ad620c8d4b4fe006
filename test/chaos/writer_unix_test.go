//go:build unix

package chaos_test

import (
	"context"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

const (
	// writeInterval limits a run of half an hour to roughly 100,000 documents per database, which
	// the final check holds in memory.
	writeInterval = 25 * time.Millisecond
	// writeTimeout is how long a writer waits for a paused node.
	writeTimeout = 2 * time.Second
	// countersID is the ID of the document that holds one counter per writer, named after the tag
	// of the writer's node.
	countersID = "counters"
	// expiringPrefix is the ID prefix of the documents that the expiration task must delete.
	expiringPrefix = "expiring/"
)

// outcome is the expected final state of a document.
type outcome int

const (
	unknown outcome = iota // a write or delete was not acknowledged, so either state is valid
	stored
	deleted
)

// writer writes to one database through one node, regardless of faults on that node. Every document
// that it writes has a new ID.
type writer struct {
	cluster  *nodes.Cluster
	db       string
	node     int
	interval time.Duration // between commands

	commands                           int // sent so far, in all calls of run
	documents                          map[string]outcome
	ackedIncrements, unackedIncrements int // increments of the writer's counter
}

// run sends one command per w.interval until ctx is done, and records the outcomes. Of every ten
// commands, one deletes the latest document, one increments the writer's counter, one stores a
// document that expires in 2 s, and the others store an ordinary document.
func (w *writer) run(ctx context.Context) {
	ticker := time.NewTicker(w.interval)
	defer ticker.Stop()
	var last struct{ ID, ChangeVector string } // the latest acknowledged document, which the next delete removes
	for ; ; w.commands++ {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		n := w.commands
		id := fmt.Sprintf("%s/%d", nodes.Tag(w.node), n)
		switch {
		case n%10 == 3 && last.ID != "":
			// The change vector makes a new replica that lacks the document reject the delete,
			// instead of acknowledging a no-op.
			w.documents[last.ID] = unknown
			if w.send(ctx, nodes.Object{"Type": "DELETE", "Id": last.ID, "ChangeVector": last.ChangeVector}, nil) {
				w.documents[last.ID] = deleted
			}
			last.ID = ""
		case n%10 == 6:
			increment := nodes.Object{
				"DocumentId": countersID, "Operations": []nodes.Object{{"Type": "Increment", "CounterName": nodes.Tag(w.node), "Delta": 1}},
			}
			if w.send(ctx, nodes.Object{"Type": "Counters", "Id": countersID, "Counters": increment}, nil) {
				w.ackedIncrements++
			} else {
				w.unackedIncrements++
			}
		case n%10 == 9:
			w.send(ctx, nodes.Put(expiringPrefix+id, nodes.Object{
				"@metadata": nodes.Object{"@expires": time.Now().Add(2 * time.Second).UTC().Format(time.RFC3339)},
			}),
				nil)
		default:
			var response struct {
				Results []struct {
					ChangeVector string `json:"@change-vector"`
				}
			}
			w.documents[id] = unknown
			if w.send(ctx, putOrder(id), &response) {
				w.documents[id], last.ID, last.ChangeVector = stored, id, response.Results[0].ChangeVector
			}
		}
	}
}

// putOrder returns a command that stores an ordinary document.
func putOrder(id string) nodes.Object {
	return nodes.Put(id, nodes.Object{"Written": id, "@metadata": nodes.Object{"@collection": "Orders"}})
}

// send sends a batch with one command, and reports whether it was acknowledged.
func (w *writer) send(ctx context.Context, command nodes.Object, response any) bool {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return w.cluster.Do(ctx, w.node, "POST /databases/"+w.db+"/bulk_docs", nodes.Batch(command), response) == nil
}
