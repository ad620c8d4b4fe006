package executor

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/spool"
)

// idList is a list of document IDs, each with the size of its document in bytes.
type idList struct {
	spool.Buffer // for each document: uvarint size of the document, uvarint length of the ID, and the ID
	count        int64
	entry        []byte
}

func (l *idList) add(ctx context.Context, id string, size int) error {
	l.entry = binary.AppendUvarint(l.entry[:0], uint64(size))
	l.entry = append(binary.AppendUvarint(l.entry, uint64(len(id))), id...)
	l.count++
	return l.Append(ctx, l.entry)
}

// forEach calls fn with each ID and the size of its document, until fn fails.
func (l *idList) forEach(fn func(id string, size int) error) error {
	source := bufio.NewReader(io.NewSectionReader(l, 0, l.Len()))
	for range l.count {
		size, sizeErr := binary.ReadUvarint(source)
		length, lengthErr := binary.ReadUvarint(source)
		id, idErr := source.Peek(int(length))
		if err := cmp.Or(sizeErr, lengthErr, idErr); err != nil {
			return fmt.Errorf("read the matches: %w", err)
		}
		if err := fn(string(id), int(size)); err != nil {
			return err
		}
		_, _ = source.Discard(len(id)) // cannot fail after Peek
	}
	return nil
}
