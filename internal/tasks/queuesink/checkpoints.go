package queuesink

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Collection holds the checkpoints of all sinks.
const Collection = docpolicy.QueueSinksCollection

// checkpointStore accesses the documents in which one sink records what it has stored: topic
// offsets and message receipts. The string is the prefix of these documents' IDs:
//
//	<Collection>/<task>/0/<hash of the topic>             offsets
//	<Collection>/<task>/<hash of queue, source and ID>    receipt
//
// The prefix must be followed by a hexadecimal digit, as in the IDs of dead letters.
// deadletter.Sweep also searches this collection for the documents of deleted tasks, and gets from
// one task to the next by seeking to the prefix followed by "g".
type checkpointStore string

func newCheckpointStore(task uint64) checkpointStore {
	return checkpointStore(Collection + "/" + strconv.FormatUint(task, 10) + "/")
}

// hash encodes strings for use in a document ID, which is limited in length and case-insensitive.
func hash(texts ...string) string {
	h := sha256.New()
	for _, text := range texts {
		_, _ = fmt.Fprintf(h, "%d:%s", len(text), text) // writing to a hash never fails
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// receiptID returns the ID of the receipt for m's message ID.
func (s checkpointStore) receiptID(m *consume.Message) string {
	return string(s) + hash(m.Queue, m.Source, m.ID)
}

// receiptBody is the content of every receipt. A receipt's age is given by its modification time.
var receiptBody, _ = jsondoc.Parse([]byte(`{"@metadata":{"@collection":"` + Collection + `"}}`))

func (s checkpointStore) offsetsPrefix() string { return string(s) + "0/" }

// topicOffsets is the document that records how far a topic has been stored.
type topicOffsets struct {
	Topic string
	// Log distinguishes the topic from others that had the same name (see consume.Position.Log).
	// The offsets apply only to that topic.
	Log      string
	Restart  string          `json:",omitempty"` // Status.Restart at the time when the offsets were stored
	Next     map[int32]int64 // by partition, the first offset that is not stored yet
	Metadata struct {
		Collection string `json:"@collection"`
	} `json:"@metadata"`
}

// offsets returns the stored offsets of a topic. If there are none, the result's Log field is
// empty.
func (s checkpointStore) offsets(tx storage.Tx, store *bundle.Store, topic string) (o topicOffsets, err error) {
	d, ok, err := store.Get(tx, s.offsetsPrefix()+hash(topic))
	if err != nil || !ok {
		return topicOffsets{}, err
	}
	// Fail rather than start over, which would apply all messages twice.
	if json.Unmarshal(d.Data.Text(), &o) != nil {
		return topicOffsets{}, fmt.Errorf("document %s does not contain the offsets of topic %q: repair it, or delete it to read the topic again",
			d.ID, topic)
	}
	return o, nil
}

func (s checkpointStore) putOffsets(tx *storage.WriteTx, store *bundle.Store, o *topicOffsets) error {
	o.Metadata.Collection = Collection
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	data, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	return putCheckpoint(tx, store, s.offsetsPrefix()+hash(o.Topic), data)
}

func putCheckpoint(tx *storage.WriteTx, store *bundle.Store, id string, data jsondoc.Doc) error {
	put := docstore.Put{ID: id, Data: data, Separator: docstore.NoSeparator}
	_, err := store.Put(tx, put)
	// Replace a document of another collection that has this ID, so that it cannot block the task
	// forever.
	if _, isMismatch := errors.AsType[*docstore.CollectionMismatchError](err); isMismatch {
		if _, _, err = store.Delete(tx, id, docstore.Any()); err == nil {
			_, err = store.Put(tx, put)
		}
	}
	return err
}
