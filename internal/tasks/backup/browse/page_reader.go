package browse

import (
	"container/list"
	"context"
	"io"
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

	// mu guards the fields below, and the read-ahead state of the open parts. It is not held during
	// a request.
	mu sync.Mutex
	// requests holds the requests in progress, under each frame that they fetch, so that no frame
	// is fetched twice.
	requests map[frameID]*request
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

// indexFrame is the frame number under which the request for the index of a part is registered.
const indexFrame = -1

// request is a request to the target, for which other readers can wait.
type request struct {
	done chan struct{}
	err  error // set before done is closed
}

func newPageReader(ctx context.Context, t objstore.Target, key *archive.Key, parts []archive.Part) *pageReader {
	return &pageReader{
		ctx: ctx, target: t, key: key, parts: parts,
		requests: map[frameID]*request{}, openParts: map[int]*openPart{}, frames: map[frameID]*list.Element{},
	}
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
		part, err := r.loadPartIndexLocked(i)
		if err != nil {
			return err
		}
		if number, off, ok := part.Locate(no); ok {
			b, err := r.loadFrameLocked(part, frameID{i, number})
			if err == nil {
				copy(p, b[off:])
			}
			return err
		}
	}
	clear(p)
	return nil
}

// loadPartIndexLocked returns part i, and fetches its index on first use. It releases r.mu while it
// waits for the target.
func (r *pageReader) loadPartIndexLocked(i int) (*openPart, error) {
	if part := r.openParts[i]; part != nil {
		return part, nil
	}
	id := frameID{i, indexFrame}
	if req := r.requests[id]; req != nil {
		err := r.waitLocked(req)
		return r.openParts[i], err
	}
	var index *archive.PartIndex
	err := r.fetchLocked(id, 1, func() (err error) {
		index, err = archive.OpenPart(r.ctx, r.target, r.key, r.parts[i])
		return err
	})
	if err != nil {
		return nil, err
	}
	r.openParts[i] = &openPart{PartIndex: index}
	return r.openParts[i], nil
}

// loadFrameLocked returns the pages of a frame. On a cache miss it also fetches some of the
// following frames. The read-ahead doubles while reads are sequential. It releases r.mu while it
// waits for the target.
func (r *pageReader) loadFrameLocked(part *openPart, id frameID) ([]byte, error) {
	for r.requests[id] != nil {
		if err := r.waitLocked(r.requests[id]); err != nil {
			return nil, err
		}
	}
	if e := r.frames[id]; e != nil {
		r.lru.MoveToFront(e)
		return e.Value.(*frame).bytes, nil
	}
	if id.number != part.nextFrame {
		part.readAhead = 0
	}
	part.readAhead = min(max(2*part.readAhead, readAheadFramesMin), readAheadFramesMax)
	count := 1
	for count < part.readAhead && r.isMissingLocked(frameID{id.part, id.number + count}) {
		count++
	}
	var fetched [][]byte
	err := r.fetchLocked(id, count, func() (err error) {
		fetched, err = part.ReadFrames(r.ctx, r.target, id.number, count)
		return err
	})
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

// isMissingLocked reports whether a frame is neither cached nor being fetched.
func (r *pageReader) isMissingLocked(id frameID) bool {
	return r.frames[id] == nil && r.requests[id] == nil
}

// fetchLocked calls fetch with r.mu released, as the request for count frames from first. The
// caller must store the result before it releases r.mu again, because waiting readers then expect
// it.
func (r *pageReader) fetchLocked(first frameID, count int, fetch func() error) error {
	// The initial error remains if fetch panics.
	req := &request{done: make(chan struct{}), err: io.ErrUnexpectedEOF}
	for i := range count {
		r.requests[frameID{first.part, first.number + i}] = req
	}
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		for i := range count {
			delete(r.requests, frameID{first.part, first.number + i})
		}
		close(req.done)
	}()
	req.err = fetch()
	return req.err
}

// waitLocked waits with r.mu released for the request of another reader, and returns its error.
func (r *pageReader) waitLocked(req *request) error {
	r.mu.Unlock()
	defer r.mu.Lock()
	<-req.done
	return req.err
}
