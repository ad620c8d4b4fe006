package attachment

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// CheckNames returns an error of kind fault.Invalid or fault.TooLarge if the name or the content
// type cannot be stored or returned in an HTTP header.
func CheckNames(name, contentType string) error {
	if name == "" {
		return fault.Errorf(fault.Invalid, `name of an attachment "": it is empty`)
	}
	if err := checkString("name", name, NameBytesMax); err != nil {
		return err
	}
	return checkString("content type", contentType, ContentTypeBytesMax)
}

// checkString validates text, which is a name or a content type. label says which of the two it is,
// for the error message. That message hard-codes 512 bytes, the value of both NameBytesMax and
// ContentTypeBytesMax.
func checkString(label, text string, bytesMax int) error {
	const shownBytesMax = 64
	switch {
	case len(text) > bytesMax:
		return fault.Errorf(fault.TooLarge,
			"%s of an attachment %q: it is longer than 512 bytes",
			label, strings.ToValidUTF8(text[:shownBytesMax], "")+"…")
	case !utf8.ValidString(text):
		return fault.Errorf(fault.Invalid, "%s of an attachment %q: it is not UTF-8", label, text)
	}
	for i := range len(text) {
		if text[i] < ' ' || text[i] == 0x7f {
			return fault.Errorf(fault.Invalid, "%s of an attachment %q: it has a control character", label, text)
		}
	}
	return nil
}

// Put stores a, replacing any attachment of the document with the same name. The caller must have
// taken a reference to the content, which the row then owns. Put releases the reference of the
// replaced attachment.
func (s *Store) Put(tx *storage.WriteTx, documentID []byte, a Attachment) error {
	if _, err := s.Delete(tx, documentID, a.Name); err != nil {
		return err
	}
	return s.rows.Put(tx, encodeFields(&a, documentID))
}

// Delete removes an attachment and releases its content reference. It reports whether the
// attachment existed.
func (s *Store) Delete(tx *storage.WriteTx, documentID []byte, name string) (bool, error) {
	old, ok, err := s.Get(tx, documentID, name)
	if err != nil || !ok {
		return false, err
	}
	if _, err := s.rows.Delete(tx, docrow.AppendFolded(documentKey(documentID), name)); err != nil {
		return false, err
	}
	return true, s.blobs.Release(tx, old.Hash)
}

// DeleteAll removes all attachments of a document.
func (s *Store) DeleteAll(tx *storage.WriteTx, documentID []byte) error {
	for {
		name, err := s.firstName(tx, documentID)
		if err != nil || name == "" {
			return err
		}
		if _, err := s.Delete(tx, documentID, name); err != nil {
			return err
		}
	}
}

// firstName returns the name of the document's first attachment, or "" if it has none. A delete
// invalidates cursors, so DeleteAll searches again after each one.
func (s *Store) firstName(tx storage.Tx, documentID []byte) (string, error) {
	for a, err := range s.All(tx, documentID) {
		return a.Name, err
	}
	return "", nil
}

// RetainForRevision takes a reference to each blob in a revision's attachment list, and returns the
// number of references taken.
func (s *Store) RetainForRevision(tx *storage.WriteTx, list []byte) (int64, error) {
	attachments, err := ParseList(list)
	if err != nil || len(attachments) == 0 {
		return 0, err
	}
	for _, a := range attachments {
		if _, err := s.blobs.Retain(tx, a.Hash); err != nil {
			return 0, err
		}
	}
	return int64(len(attachments)), addRevisionRefs(tx, int64(len(attachments)))
}

// ReleaseForRevision releases the references that RetainForRevision took for list.
func (s *Store) ReleaseForRevision(tx *storage.WriteTx, list []byte) error {
	attachments, err := ParseList(list)
	if err != nil {
		return err
	}
	for _, a := range attachments {
		if err := s.blobs.Release(tx, a.Hash); err != nil {
			return err
		}
	}
	return addRevisionRefs(tx, -int64(len(attachments)))
}

// addRevisionRefs adds n to the number of references that revisions hold.
func addRevisionRefs(tx *storage.WriteTx, n int64) error {
	count, err := readRevisionRefs(tx)
	if err != nil {
		return err
	}
	if count += n; count < 0 {
		return &CorruptError{Where: stateTree, Key: revisionRefsKey, Reason: "the count would become negative"}
	}
	tree, err := tx.WriteTree(stateTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(revisionRefsKey), binary.BigEndian.AppendUint64(nil, uint64(count)))
}
