package database_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

const databaseID = "0123456789012345678901"

// modelEntry is a document or a tombstone in the model. text is empty for a tombstone.
type modelEntry struct {
	id, vector, collection, text string
	etag                         int64
}

// model holds the expected contents of a database in plain maps. A model that describes a state of
// a run is never modified: each step changes a clone.
type model struct {
	documents, tombstones map[string]modelEntry // by lower-case ID
	etag                  int64
	hiLo                  int64 // the highest number issued in a HiLo range
}

func newModel() *model {
	return &model{documents: map[string]modelEntry{}, tombstones: map[string]modelEntry{}}
}

func (m *model) clone() *model {
	return &model{documents: maps.Clone(m.documents), tombstones: maps.Clone(m.tombstones), etag: m.etag, hiLo: m.hiLo}
}

// equal reports whether two models have the same documents, tombstones and last etag. It ignores
// hiLo, which readModel does not set.
func (m *model) equal(o *model) bool {
	return m.etag == o.etag && maps.Equal(m.documents, o.documents) && maps.Equal(m.tombstones, o.tombstones)
}

// changeVectorAt returns the change vector of the write with the given etag. The model has only one
// replica.
func changeVectorAt(etag int64) string { return fmt.Sprintf("A:%d-%s", etag, databaseID) }

// put applies a put to m. An existing document keeps the casing of its ID.
func (m *model) put(id, collection, text string) {
	key := strings.ToLower(id)
	m.etag++
	id = cmp.Or(m.documents[key].id, id)
	m.documents[key] = modelEntry{id: id, vector: changeVectorAt(m.etag), collection: collection, text: text, etag: m.etag}
	delete(m.tombstones, key)
}

func (m *model) delete(id string) {
	key := strings.ToLower(id)
	old, ok := m.documents[key]
	if !ok {
		return
	}
	m.etag++
	delete(m.documents, key)
	m.tombstones[key] = modelEntry{id: old.id, vector: changeVectorAt(m.etag), collection: old.collection, etag: m.etag}
}

// deletePrefix deletes the documents whose IDs start with prefix, in ID order, and returns their
// number.
func (m *model) deletePrefix(prefix string) (n int) {
	for _, key := range slices.Sorted(maps.Keys(m.documents)) {
		if strings.HasPrefix(key, strings.ToLower(prefix)) {
			m.delete(key)
			n++
		}
	}
	return n
}

// counts returns, for each collection, the number of its documents and the number of its
// tombstones.
func (m *model) counts() map[string][2]int64 {
	out := map[string][2]int64{}
	for _, d := range m.documents {
		c := out[d.collection]
		out[d.collection] = [2]int64{c[0] + 1, c[1]}
	}
	for _, d := range m.tombstones {
		c := out[d.collection]
		out[d.collection] = [2]int64{c[0], c[1] + 1}
	}
	return out
}

// step holds one command, the state that it leads to, and a function that checks its result.
type step struct {
	cmd          database.Command
	wantConflict bool // the command's precondition must fail, with a *docstore.ConflictError
	after        *model
	checkResult  func() error
}

// nextStep draws a command to run on the state m. Each of the methods that it calls receives a
// clone of m, and applies the expected effect of its command to that clone.
func (m *model) nextStep(random *rand.Rand) step {
	after := m.clone()
	switch n := random.IntN(100); {
	case n < 45:
		return m.nextPut(after, random)
	case n < 62:
		return m.nextDelete(after, random)
	case n < 66:
		return m.nextDeletePrefix(after, random)
	case n < 84:
		return m.nextBatch(after, random)
	case n < 92:
		return m.nextHiLo(after)
	}
	return m.nextRefused(after, random)
}

// drawID draws one of 90 IDs, in one of two casings, so that IDs often repeat. The ID determines
// the collection. An ID has the form "users/3/27"; its middle part, 0 to 4, forms the prefixes that
// nextDeletePrefix deletes.
func drawID(random *rand.Rand) (id, collection string) {
	n := random.IntN(90)
	collection = [...]string{"Users", "Orders", docstore.EmptyCollection}[n%3]
	name := [...]string{"users/", "Orders/", "x/"}[n%3]
	if random.IntN(4) == 0 {
		name = strings.ToUpper(name)
	}
	return fmt.Sprint(name, n/9%5, "/", n), collection
}

// drawText draws the JSON of a document in collection. Most documents are small, and some span
// several pages. The padding uses between 1 and 26 different letters, so that documents compress to
// different degrees.
func drawText(collection string, random *rand.Rand) string {
	pad := random.IntN(200)
	switch random.IntN(12) {
	case 0:
		pad = random.IntN(30_000)
	case 1, 2:
		pad = random.IntN(3000)
	}
	b := make([]byte, pad)
	for i := range b {
		b[i] = byte('a' + random.IntN(1+pad%26))
	}
	text := fmt.Sprintf(`{"n":%d,"pad":"%s"`, random.IntN(1e6), b)
	if collection != docstore.EmptyCollection {
		text += fmt.Sprintf(`,"@metadata":{"@collection":%q}`, collection)
	}
	return text + "}"
}

func putCommand(id, text string, e docstore.Expected) *database.Put {
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		panic(err)
	}
	return &database.Put{In: docstore.Put{ID: id, Expected: e, Data: doc}}
}

// drawExpected draws a precondition that the document satisfies.
func (m *model) drawExpected(id string, random *rand.Rand) docstore.Expected {
	if random.IntN(2) == 0 {
		return docstore.Any()
	}
	// for a missing document the vector is empty, which requires that the document does not exist
	return docstore.At(m.documents[strings.ToLower(id)].vector)
}

func (m *model) nextPut(after *model, random *rand.Rand) step {
	id, collection := drawID(random)
	// The server completes an ID that ends with a slash with the etag, in 19 digits, and the node
	// tag.
	if random.IntN(10) == 0 {
		id, collection = "users/", "Users"
	}
	text := drawText(collection, random)
	expected := docstore.Any()
	stored := id
	if strings.HasSuffix(id, "/") {
		stored = fmt.Sprintf("%s%019d-A", id, m.etag+1)
	} else {
		expected = m.drawExpected(id, random)
	}
	cmd := putCommand(id, text, expected)
	after.put(stored, collection, text)
	want := after.documents[strings.ToLower(stored)]
	return step{cmd: cmd, after: after, checkResult: func() error {
		if o := cmd.Out; o.ID != want.id || o.ChangeVector != want.vector || o.Etag != want.etag || o.Collection != want.collection {
			return fmt.Errorf("put returned %+v, want %+v", o, want)
		}
		return nil
	}}
}

func (m *model) nextDelete(after *model, random *rand.Rand) step {
	id, _ := drawID(random)
	cmd := &database.Delete{ID: id, Expected: m.drawExpected(id, random)}
	after.delete(id)
	_, existed := m.documents[strings.ToLower(id)]
	return step{cmd: cmd, after: after, checkResult: func() error {
		if cmd.Out.Existed != existed || existed && cmd.Out.ChangeVector != changeVectorAt(after.etag) {
			return fmt.Errorf("delete of %s returned %+v, want Existed = %v, and the tombstone's change vector if it existed", id, cmd.Out, existed)
		}
		return nil
	}}
}

func (m *model) nextDeletePrefix(after *model, random *rand.Rand) step {
	prefix := fmt.Sprint([...]string{"USERS/", "orders/", "x/"}[random.IntN(3)], random.IntN(5), "/")
	n := after.deletePrefix(prefix)
	cmd := &database.DeletePrefix{Prefix: prefix}
	return step{cmd: cmd, after: after, checkResult: func() error {
		if cmd.Count != n {
			return fmt.Errorf("delete by prefix %s returned %d, want %d", prefix, cmd.Count, n)
		}
		return nil
	}}
}

// nextBatch draws a database.Batch. Each command is drawn from the state that the earlier ones
// leave.
func (m *model) nextBatch(after *model, random *rand.Rand) step {
	var batch database.Batch
	var resultChecks []func() error
	for range 2 + random.IntN(8) {
		var s step
		if random.IntN(3) == 0 {
			s = after.nextDelete(after.clone(), random)
		} else {
			s = after.nextPut(after.clone(), random)
		}
		batch.Commands = append(batch.Commands, s.cmd)
		resultChecks = append(resultChecks, s.checkResult)
		after = s.after
	}
	return step{cmd: &batch, after: after, checkResult: func() error {
		for _, checkResult := range resultChecks {
			if err := checkResult(); err != nil {
				return err
			}
		}
		return nil
	}}
}

// nextHiLo returns a step that requests a HiLo range. The request names no previous range, so the
// range has the minimum size of 32.
func (m *model) nextHiLo(after *model) step {
	const rangeSize = 32
	cmd := &database.NextHiLo{In: docstore.HiLoRequest{Tag: "users"}}
	after.hiLo += rangeSize
	after.put("Raven/Hilo/users", docpolicy.HiLoCollection, fmt.Sprintf(`{"Max":%d,"@metadata":{"@collection":"@hilo"}}`, after.hiLo))
	return step{cmd: cmd, after: after, checkResult: func() error {
		if cmd.Out.Low != m.hiLo+1 || cmd.Out.High != after.hiLo {
			return fmt.Errorf("the HiLo range is %+v, want the 32 numbers after %d", cmd.Out, m.hiLo)
		}
		return nil
	}}
}

// nextRefused draws a put whose precondition fails. Half of the time that put follows a valid put
// in a database.Batch, so that the Batch has already written something when it fails.
func (m *model) nextRefused(after *model, random *rand.Rand) step {
	id, collection := drawID(random)
	conflicting := putCommand(id, drawText(collection, random), docstore.At(changeVectorAt(m.etag+100)))
	s := step{cmd: conflicting, wantConflict: true, after: m, checkResult: func() error { return nil }}
	if random.IntN(2) == 0 {
		other := after.nextPut(after.clone(), random)
		s.cmd = &database.Batch{Commands: []database.Command{other.cmd, conflicting}}
	}
	return s
}
