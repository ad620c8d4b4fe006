package storagetest

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/zeebo/xxh3"
)

// Names of the structures that a Workload fills.
const (
	treeName  = "tree"  // maps strings to values of any size
	fixedName = "fixed" // maps numbers to values of fixedBytes bytes
	indexName = "index" // maps strings to row IDs in rowsName
	rowsName  = "rows"
	tempName  = "temporary" // occasionally filled and dropped, as is tempRowsName

	tempRowsName = "temporary rows"

	fixedBytes = 12
)

// Workload commits seeded random changes to an environment, and tracks what the environment must
// contain after each commit. The same seed produces the same changes.
type Workload struct {
	seed    uint64
	commits int

	tree  map[string]string
	fixed map[uint64]string
	rows  map[string]indexedRow
}

// indexedRow is the expected ID and content of an indexed row.
type indexedRow struct {
	id   section.RowID
	text string
}

// NewWorkload returns a workload that has made no commits yet.
func NewWorkload(seed uint64) *Workload {
	return &Workload{seed: seed, tree: map[string]string{}, fixed: map[uint64]string{}, rows: map[string]indexedRow{}}
}

// Commits returns the number of commits that the workload has submitted successfully.
func (w *Workload) Commits() int { return w.commits }

// Commit commits the next transaction, which has one to twelve changes. After an error, the
// workload must not be used for further commits.
func (w *Workload) Commit(env *storage.Env) error {
	pending, err := w.CommitAsync(env)
	if err == nil {
		err = pending.Wait()
	}
	return err
}

// CommitAsync is like Commit, but does not wait for durability. After an error from it or from
// Wait, the workload must not be used for further commits.
func (w *Workload) CommitAsync(env *storage.Env) (*storage.PendingCommit, error) {
	var pending *storage.PendingCommit
	err := w.update(env, func(tx *storage.WriteTx) (err error) {
		pending, err = tx.CommitAsync()
		return err
	})
	return pending, err
}

// CommitDeferred is like Commit, but uses WriteTx.CommitDeferred.
func (w *Workload) CommitDeferred(env *storage.Env) error {
	return w.update(env, (*storage.WriteTx).CommitDeferred)
}

func (w *Workload) update(env *storage.Env, commit func(*storage.WriteTx) error) error {
	if err := w.submit(env, commit); err != nil {
		return fmt.Errorf("commit %d: %w", w.commits+1, err)
	}
	w.commits++
	return nil
}

// submit makes the changes of the next transaction and commits it. It also calls WriteTx.PreEncode,
// which does some of the commit's encoding in advance and must not alter the result, at random
// points. A separate generator chooses these points, so that they do not affect the changes.
func (w *Workload) submit(env *storage.Env, commit func(*storage.WriteTx) error) error {
	random := rand.New(rand.NewPCG(w.seed, uint64(w.commits)))
	prepareRandom := rand.New(rand.NewPCG(w.seed, ^uint64(w.commits)))
	tx, err := env.Write()
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for range 1 + random.IntN(12) {
		if prepareRandom.IntN(3) == 0 {
			tx.PreEncode()
		}
		if err := w.change(tx, random); err != nil {
			return err
		}
	}
	return commit(tx)
}

// change makes one random change, both in tx and in the expected state. The bounds in the switch
// are cumulative percentages.
func (w *Workload) change(tx *storage.WriteTx, random *rand.Rand) error {
	switch n := random.IntN(100); {
	case n < 30:
		return w.putTreeEntry(tx, random)
	case n < 40:
		return w.deleteTreeEntry(tx, random)
	case n < 55:
		return w.putFixedEntry(tx, random)
	case n < 62:
		return w.deleteFixedEntry(tx, random)
	case n < 85:
		return w.putRow(tx, random)
	case n < 97:
		return w.deleteRow(tx, random)
	default:
		return w.fillOrDrop(tx, random)
	}
}

func (w *Workload) putTreeEntry(tx *storage.WriteTx, random *rand.Rand) error {
	key, value := fmt.Sprintf("key %03d", random.IntN(400)), randomText(random)
	tree, err := tx.WriteTree(treeName)
	if err != nil {
		return err
	}
	w.tree[key] = value
	return tree.Put([]byte(key), []byte(value))
}

func (w *Workload) deleteTreeEntry(tx *storage.WriteTx, random *rand.Rand) error {
	tree, err := tx.WriteTree(treeName)
	key, found := randomKey(w.tree, random)
	if err != nil || !found {
		return err
	}
	delete(w.tree, key)
	return requireFound(tree.Delete([]byte(key)))
}

func (w *Workload) putFixedEntry(tx *storage.WriteTx, random *rand.Rand) error {
	key, value := uint64(random.IntN(5000)), fmt.Sprintf("%012d", random.IntN(1e9))
	fixed, err := tx.WriteFixedTree(fixedName, fixedBytes)
	if err != nil {
		return err
	}
	w.fixed[key] = value
	return fixed.Put(key, []byte(value))
}

func (w *Workload) deleteFixedEntry(tx *storage.WriteTx, random *rand.Rand) error {
	fixed, err := tx.WriteFixedTree(fixedName, fixedBytes)
	key, found := randomKey(w.fixed, random)
	if err != nil || !found {
		return err
	}
	delete(w.fixed, key)
	return requireFound(fixed.Delete(key))
}

// putRow inserts a row, or replaces the row with the same name, as a table does.
func (w *Workload) putRow(tx *storage.WriteTx, random *rand.Rand) error {
	name, content := fmt.Sprintf("row %03d", random.IntN(300)), randomText(random)
	rows, err := tx.WriteSections(rowsName)
	if err != nil {
		return err
	}
	old, found := w.rows[name]
	id := old.id
	if found {
		id, err = rows.Replace(id, []byte(content))
	} else {
		id, err = rows.Insert([]byte(content))
	}
	if err != nil {
		return err
	}
	w.rows[name] = indexedRow{id, content}
	if found && id == old.id {
		return nil
	}
	index, err := tx.WriteTree(indexName)
	if err != nil {
		return err
	}
	return index.Put([]byte(name), binary.BigEndian.AppendUint64(nil, uint64(id)))
}

func (w *Workload) deleteRow(tx *storage.WriteTx, random *rand.Rand) error {
	name, found := randomKey(w.rows, random)
	if !found {
		return nil
	}
	rows, err := tx.WriteSections(rowsName)
	if err != nil {
		return err
	}
	index, err := tx.WriteTree(indexName)
	if err != nil {
		return err
	}
	if err := rows.Delete(w.rows[name].id); err != nil {
		return err
	}
	delete(w.rows, name)
	return requireFound(index.Delete([]byte(name)))
}

// fillOrDrop fills or drops structures that the digest ignores, so that their pages are freed and
// reused by others.
func (w *Workload) fillOrDrop(tx *storage.WriteTx, random *rand.Rand) error {
	if random.IntN(2) == 0 {
		if err := tx.Drop(tempName); err != nil {
			return err
		}
		return tx.Drop(tempRowsName)
	}
	tree, err := tx.WriteTree(tempName)
	if err != nil {
		return err
	}
	rows, err := tx.WriteSections(tempRowsName)
	if err != nil {
		return err
	}
	for i := range 8 {
		if err := tree.Put(fmt.Append(nil, i), []byte(randomText(random))); err != nil {
			return err
		}
		if _, err := rows.Insert([]byte(randomText(random))); err != nil {
			return err
		}
	}
	return nil
}

// randomText returns a string that is usually short, and sometimes longer than a page. Some results
// compress well.
func randomText(random *rand.Rand) string {
	n := random.IntN(300)
	switch random.IntN(20) {
	case 0:
		n = random.IntN(30_000)
	case 1, 2:
		n = random.IntN(5000)
	}
	b := make([]byte, n)
	alphabetSize := []uint32{1, 8, 250}[random.IntN(3)]
	for i := range b {
		b[i] = byte(random.Uint32N(alphabetSize)) + 'a'
	}
	return string(b)
}

// randomKey returns a random key of m, or false if m is empty.
func randomKey[K string | uint64, V any](m map[K]V, random *rand.Rand) (key K, found bool) {
	if len(m) == 0 {
		return key, false
	}
	keys := slices.Sorted(maps.Keys(m))
	return keys[random.IntN(len(keys))], true
}

// requireFound returns err, or a new error if err is nil and the entry was not found.
func requireFound(found bool, err error) error {
	if err == nil && !found {
		return fmt.Errorf("expected entry not found")
	}
	return err
}

// Digest returns a hash that identifies the expected state after the commits so far.
func (w *Workload) Digest() uint64 {
	var d digest
	for _, key := range slices.Sorted(maps.Keys(w.tree)) {
		d.add([]byte(key), []byte(w.tree[key]))
	}
	for _, key := range slices.Sorted(maps.Keys(w.fixed)) {
		d.add(binary.BigEndian.AppendUint64(nil, key), []byte(w.fixed[key]))
	}
	for _, name := range slices.Sorted(maps.Keys(w.rows)) {
		d.add([]byte(name), []byte(w.rows[name].text))
	}
	return d.Sum64()
}

// ReadDigest computes the same hash as Workload.Digest from the contents of an environment.
func ReadDigest(tx storage.Tx) (uint64, error) {
	var d digest
	if err := d.addTree(tx); err != nil {
		return 0, err
	}
	if err := d.addFixed(tx); err != nil {
		return 0, err
	}
	err := d.addRows(tx)
	return d.Sum64(), err
}

// digest hashes a sequence of keys and values. It prefixes each with its length, so that moving a
// byte from a key to its value changes the hash.
type digest struct{ xxh3.Hasher }

func (d *digest) add(key, value []byte) {
	for _, part := range [][]byte{key, value} {
		_, _ = d.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part)))) // never fails
		_, _ = d.Write(part)
	}
}

func (d *digest) addTree(tx storage.Tx) error {
	tree, found := tx.Tree(treeName)
	if !found {
		return nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		d.add(c.Key(), c.Value())
	}
	return c.Err()
}

func (d *digest) addFixed(tx storage.Tx) error {
	fixed, found := tx.FixedTree(fixedName)
	if !found {
		return nil
	}
	c := fixed.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		d.add(binary.BigEndian.AppendUint64(nil, c.Key()), c.Value())
	}
	return c.Err()
}

func (d *digest) addRows(tx storage.Tx) error {
	index, found := tx.Tree(indexName)
	if !found {
		return nil
	}
	rows, found := tx.Sections(rowsName)
	if !found {
		return fmt.Errorf("an index without rows")
	}
	c := index.Cursor()
	for ok := c.First(); ok; ok = c.Next() {
		text, err := rows.Get(section.RowID(binary.BigEndian.Uint64(c.Value())))
		if err != nil {
			return err
		}
		d.add(c.Key(), text)
	}
	return c.Err()
}
