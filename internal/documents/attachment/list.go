package attachment

import (
	"github.com/rookerydb/rookery/internal/documents/attachment/attachrow"
	"github.com/rookerydb/rookery/internal/storage"
)

// List returns the attachment list for a document's metadata: a JSON array of objects with Name,
// Hash, ContentType and Size, sorted by lower-case name. It returns nil if the document has no
// attachments.
func (s *Store) List(tx storage.Tx, documentID []byte) ([]byte, error) {
	var list []byte
	for a, err := range s.All(tx, documentID) {
		if err != nil {
			return nil, err
		}
		if list == nil {
			list = append(list, '[')
		} else {
			list = append(list, ',')
		}
		list = a.AppendEntry(list)
	}
	if list != nil {
		list = append(list, ']')
	}
	return list, nil
}

// AppendList appends the attachments as a JSON list, in the given order. It appends nothing if
// there are none.
func AppendList(dst []byte, attachments []Attachment) []byte {
	return attachrow.AppendList(dst, attachments)
}

// ParseList parses an attachment list. Empty input means no attachments. Malformed input is a
// *CorruptError.
func ParseList(list []byte) ([]Attachment, error) {
	const shownBytesMax = 80
	attachments, ok := attachrow.ParseList(list)
	if !ok {
		return nil, &CorruptError{Where: "@attachments", Key: string(list[:min(shownBytesMax, len(list))]), Reason: "invalid attachment list"}
	}
	return attachments, nil
}
