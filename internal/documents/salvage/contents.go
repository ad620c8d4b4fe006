package salvage

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/attachment/attachrow"
	"github.com/rookerydb/rookery/internal/documents/blob/blobrow"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// contentIndex reassembles attachment contents from their chunks.
//
// It does not need the rows that map a blob's hash to its stream number: it reads all chunks of a
// stream in order, and computes the hash. A blob with a gap between its chunks is dropped, and one
// that lacks its last chunks gets an unreferenced hash. The chunks are read twice, once for hashing
// and once for writing, so no blob has to fit into memory.
type contentIndex struct {
	// chunks holds the locations of all chunk rows, sorted by stream number (rowRef.object.Lo) and
	// then by the chunk's index within its content (rowRef.part).
	chunks   *sorter
	finder   *rowFinder
	progress func(readBytes int) // called with the size of each chunk that is read
	contents []content           // sorted by hash, until write sorts it by number
	omitted  int64               // number of contents beyond contentsMax
}

// content describes an attachment's blob whose chunks were found without a gap.
type content struct {
	hash blobrow.Hash
	// streamNumber is the stream number in the keys of the chunks. It is 0 for the empty content.
	streamNumber uint64
	sizeBytes    int64
	// wantedBy holds the output files whose documents or revisions refer to the content.
	wantedBy outputSet
}

// outputSet is a set of output files.
type outputSet uint8

const (
	documentsOutput outputSet = 1 << iota
	deletedOutput
)

// hashAll reads all chunks, and records the hash of each content.
func (c *contentIndex) hashAll() error {
	var current content
	hash := sha256.New()
	chunkCount := uint64(0) // chunks read of the current content, or missingChunk after a gap
	finishContent := func() {
		if current.streamNumber == 0 || chunkCount == missingChunk {
			return
		}
		if len(c.contents) >= contentsMax {
			c.omitted++
			return
		}
		hash.Sum(current.hash[:0])
		c.contents = append(c.contents, current)
	}
	var last rowRef
	err := c.chunks.forEach(func(ref *rowRef) error {
		if ref.samePart(&last) {
			return nil // an older version of the previous chunk
		}
		if last = *ref; ref.object.Lo != current.streamNumber {
			finishContent()
			current, chunkCount = content{streamNumber: ref.object.Lo}, 0
			hash.Reset()
		}
		if ref.part != chunkCount {
			chunkCount = missingChunk
			return nil
		}
		r, err := c.finder.readRow(ref)
		if err != nil {
			return err
		}
		data := r.Field(blobrow.FieldChunkData)
		hash.Write(data)
		c.progress(len(data))
		current.sizeBytes += int64(len(data))
		chunkCount++
		return nil
	})
	finishContent()
	if err != nil {
		return err
	}
	slices.SortFunc(c.contents, func(a, b content) int { return bytes.Compare(a.hash[:], b.hash[:]) })
	c.addEmpty()
	return nil
}

// missingChunk exceeds every valid chunk index. After a gap, hashAll expects this index next, and
// so skips the remaining chunks of that content.
const missingChunk = 1 << 40

// addEmpty adds the empty content, which has no chunks and so cannot be lost.
func (c *contentIndex) addEmpty() {
	empty := content{hash: sha256.Sum256(nil)}
	i, _ := c.search(empty.hash)
	c.contents = slices.Insert(c.contents, i, empty)
}

func (c *contentIndex) search(h blobrow.Hash) (int, bool) {
	return slices.BinarySearchFunc(c.contents, h, func(k content, h blobrow.Hash) int { return bytes.Compare(k.hash[:], h[:]) })
}

// markWanted marks the contents of d's attachments as needed by the given output. It returns the
// attachments whose content is lost.
func (c *contentIndex) markWanted(d *docrow.Document, out outputSet) (lost []attachrow.Attachment) {
	list, _ := attachrow.ParseList(d.Extensions.Attachments)
	for _, a := range list {
		if i, ok := c.search(a.Hash); ok {
			c.contents[i].wantedBy |= out
		} else {
			lost = append(lost, a)
		}
	}
	return lost
}

// write writes each content to the outputs that need it. It consumes c.contents, so it must be the
// last call on c.
func (c *contentIndex) write(outputs map[outputSet]*output) error {
	slices.SortFunc(c.contents, func(a, b content) int { return cmp.Compare(a.streamNumber, b.streamNumber) })
	w := contentWriter{outputs: outputs, dir: c.finder.dir}
	if len(c.contents) > 0 && c.contents[0].streamNumber == 0 {
		if err := w.begin(&c.contents[0]); err != nil {
			return err
		}
		c.contents = c.contents[1:]
	}
	var last rowRef
	return c.chunks.forEach(func(ref *rowRef) error {
		if ref.samePart(&last) {
			return nil
		}
		last = *ref
		for len(c.contents) > 0 && c.contents[0].streamNumber < ref.object.Lo {
			c.contents = c.contents[1:]
		}
		if len(c.contents) == 0 || c.contents[0].streamNumber != ref.object.Lo || c.contents[0].wantedBy == 0 {
			return nil
		}
		r, err := c.finder.readRow(ref)
		if err != nil {
			return err
		}
		if ref.part == 0 {
			if err := w.begin(&c.contents[0]); err != nil {
				return err
			}
		}
		data := r.Field(blobrow.FieldChunkData)
		c.progress(len(data))
		return w.add(data)
	})
}

// contentWriter writes contents as the chunk items of a dump. It regroups the data of the stored
// chunks into items of dump.ChunkBytes.
type contentWriter struct {
	outputs map[outputSet]*output
	dir     string
	current *content
	chunk   dump.Chunk
}

// begin starts writing c. Empty content is written as a single empty chunk.
func (w *contentWriter) begin(c *content) error {
	w.current = c
	w.chunk = dump.Chunk{Hash: c.hash.String(), Size: c.sizeBytes, Data: w.chunk.Data[:0]}
	for set, out := range w.outputs {
		if c.wantedBy&set != 0 {
			out.contents++
		}
	}
	if c.sizeBytes == 0 {
		return w.flush()
	}
	return nil
}

func (w *contentWriter) add(data []byte) error {
	for len(data) > 0 {
		n := min(len(data), dump.ChunkBytes-len(w.chunk.Data))
		w.chunk.Data, data = append(w.chunk.Data, data[:n]...), data[n:]
		if len(w.chunk.Data) == dump.ChunkBytes || w.chunk.IsLast() {
			if err := w.flush(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *contentWriter) flush() error {
	for _, set := range [...]outputSet{documentsOutput, deletedOutput} {
		if w.current.wantedBy&set == 0 {
			continue
		}
		if err := w.outputs[set].add(dump.Attachments, w.chunk.Append); err != nil {
			return err
		}
	}
	w.chunk.Off += int64(len(w.chunk.Data))
	w.chunk.Data = w.chunk.Data[:0]
	return nil
}
