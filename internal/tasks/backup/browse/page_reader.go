package browse

import (
	"container/list"
	"context"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// pageReader reads the newest version of a page from the parts (files of pages) of a full snapshot
// and its incremental snapshots. It caches frames, the units in which a part is compressed. It is
// safe for concurrent use.
type pageReader struct {
	ctx    context.Context //nolint:containedctx // the storage engine reads without one
	target objstore.Target
	key    *archive.Key
	parts  []archive.Part // a page in a later part replaces the same page in an earlier one

	mu sync.Mutex // guards the fields below; held during a request, so that no frame is fetched twice
	// openParts holds the parts whose archive.PartIndex has been fetched, by their position in
	// parts.
	openParts map[int]*openPart
	frames    map[frameID]*list.Element // elements of lru
	lru       list.List                 // holds *frame values, most recently used first
}

// openPart is a part whose index, the table that locates its pages, has been fetched.
type openPart struct {
	*archive.PartIndex
	nextFrame, readAhead int // the frame that follows the last fetch, and the size limit of that fetch in frames
}

type frameID struct{ part, number int }

type frame struct {
	id    frameID
	bytes []byte
}

func newPageReader(ctx context.Context, t objstore.Target, key *archive.Key, parts []archive.Part) *pageReader {
	return &pageReader{ctx: ctx, target: t, key: key, parts: parts, openParts: map[int]*openPart{}, frames: map[frameID]*list.Element{}}
}

// readPage fills p with the page numbered no. A page that no part contains was free, and reads as
// zeros.
func (r *pageReader) readPage(p []byte, no storage.PageNo) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range slices.Backward(r.parts) {
		if no < r.parts[i].First || no > r.parts[i].Last {
			continue
		}
		part, err := r.loadPartIndex(i)
		if err != nil {
			return err
		}
		if number, off, ok := part.Locate(no); ok {
			b, err := r.loadFrame(part, frameID{i, number})
			if err == nil {
				copy(p, b[off:])
			}
			return err
		}
	}
	clear(p)
	return nil
}

// loadPartIndex returns part i, and fetches its index on first use.
func (r *pageReader) loadPartIndex(i int) (*openPart, error) {
	if r.openParts[i] == nil {
		index, err := archive.OpenPart(r.ctx, r.target, r.key, r.parts[i])
		if err != nil {
			return nil, err
		}
		r.openParts[i] = &openPart{PartIndex: index}
	}
	return r.openParts[i], nil
}

// loadFrame returns the pages of a frame. On a cache miss it also fetches some of the following
// frames. The read-ahead doubles while reads are sequential.
func (r *pageReader) loadFrame(part *openPart, id frameID) ([]byte, error) {
	if e := r.frames[id]; e != nil {
		r.lru.MoveToFront(e)
		return e.Value.(*frame).bytes, nil
	}
	if id.number != part.nextFrame {
		part.readAhead = 0
	}
	part.readAhead = min(max(2*part.readAhead, readAheadFramesMin), readAheadFramesMax)
	count := 1
	for count < part.readAhead && r.frames[frameID{id.part, id.number + count}] == nil {
		count++
	}
	fetched, err := part.ReadFrames(r.ctx, r.target, id.number, count)
	if err != nil {
		return nil, err
	}
	part.nextFrame = id.number + len(fetched)
	for i, b := range fetched {
		f := &frame{frameID{id.part, id.number + i}, b}
		r.frames[f.id] = r.lru.PushFront(f)
	}
	for r.lru.Len() > cachedFramesMax {
		delete(r.frames, r.lru.Remove(r.lru.Back()).(*frame).id)
	}
	return fetched[0], nil
}
