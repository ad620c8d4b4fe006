package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/receipt"
	"github.com/rookerydb/rookery/internal/storage"
)

// Receipts returns the store for the receipts of retryable writes.
func (s *Store) Receipts() *receipt.Store { return s.receipts }

// PutReceipt records the response to a write that has just run in tx. The receipt gets the next
// etag, and its Position is the change vector of that etag, so a replica that has reached the
// position has all changes of the write.
func (s *Store) PutReceipt(tx *storage.WriteTx, id receipt.ID, response []byte) (receipt.Receipt, error) {
	etag, vector, err := s.AllocateEtag(tx)
	if err != nil {
		return receipt.Receipt{}, err
	}
	r := receipt.Receipt{ID: id, Position: string(vector), Response: response}
	return r, s.receipts.Put(tx, &r, etag, s.now())
}

// applyReceipt stores a receipt from another replica, unless this replica already has it or a later
// one from the same client (receipt.ID.Writer).
func (s *Store) applyReceipt(tx *storage.WriteTx, item *Item) error {
	r, ok := receipt.Decode(item.ID, item.ChangeVector, item.Row)
	if !ok {
		return InvalidItem("a receipt without its writer, number or position")
	}
	if stored, ok, err := s.receipts.Get(tx, r.Writer); err != nil || ok && stored.Number >= r.Number {
		return err
	}
	etag, _, err := s.AllocateEtag(tx)
	if err != nil {
		return err
	}
	return s.receipts.Put(tx, &r, etag, s.now())
}
