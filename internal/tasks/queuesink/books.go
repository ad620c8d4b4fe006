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
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Collection is where all sinks keep their books.
const Collection = docstore.QueueSinksCollection

// books are the documents in which one sink notes what it has stored. Their IDs begin with it, and go on with hexadecimal digits, as those of dead letters do.
type books string

func booksOf(task uint64) books { return books(Collection + "/" + strconv.FormatUint(task, 10) + "/") }

// hash names texts in an ID, which they may be too long for, and which knows no upper case.
func hash(texts ...string) string {
	h := sha256.New()
	for _, text := range texts {
		_, _ = fmt.Fprintf(h, "%d:%s", len(text), text) // a hash does not fail
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// receiptID names the document that says that a message with this ID is stored.
func (b books) receiptID(m *consume.Message) string { return string(b) + hash(m.Queue, m.Source, m.ID) }

// receipt is all that such a document holds. When it was written tells its age.
var receipt, _ = jsondoc.Parse([]byte(`{"@metadata":{"@collection":"` + Collection + `"}}`))

func (b books) offsetsPrefix() string { return string(b) + "0/" }

// offsets is the document that says how far a topic is stored.
type offsets struct {
	Topic    string
	Log      string
	Restart  string          `json:",omitempty"` // as in the Status under which they were stored
	Next     map[int32]int64 // by partition
	Metadata struct {
		Collection string `json:"@collection"`
	} `json:"@metadata"`
}

// offsets reads those of a topic. Log is empty if there are none.
func (b books) offsets(tx storage.Tx, store *bundle.Store, topic string) (o offsets, err error) {
	d, ok, err := store.Get(tx, b.offsetsPrefix()+hash(topic))
	if err != nil || !ok {
		return offsets{}, err
	}
	if json.Unmarshal(d.Data.Text(), &o) != nil { // to begin again would apply all messages twice
		return offsets{}, fmt.Errorf("document %s does not have the offsets of topic %q: repair it, or delete it to read the topic again", d.ID, topic)
	}
	return o, nil
}

func (b books) putOffsets(tx *storage.WriteTx, store *bundle.Store, o *offsets) error {
	o.Metadata.Collection = Collection
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	data, err := jsondoc.Parse(text)
	if err != nil {
		return err
	}
	return putOwn(tx, store, b.offsetsPrefix()+hash(o.Topic), data)
}

func putOwn(tx *storage.WriteTx, store *bundle.Store, id string, data jsondoc.Doc) error {
	in := docstore.Put{ID: id, Data: data, Separator: docstore.NoSeparator}
	_, err := store.Put(tx, in)
	if _, taken := errors.AsType[*docstore.CollectionMismatchError](err); taken { // a stray document under this ID must not stop the task for good
		if _, _, err = store.Delete(tx, id, docstore.Any()); err == nil {
			_, err = store.Put(tx, in)
		}
	}
	return err
}
