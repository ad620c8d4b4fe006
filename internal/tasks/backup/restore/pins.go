package restore

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// Pins records which backups the restores of one process are reading, so that retention does not
// delete them. The zero value is ready to use, and it is safe for concurrent use.
//
// A restore takes its pin before it lists the target, and resolves the pin once it has chosen a
// backup. List waits for unresolved pins, so it cannot miss a backup that is about to be chosen.
type Pins struct {
	mu   sync.Mutex // guards the map below
	held map[*pin]struct{}
}

// pin is the claim of one restore. The methods of a nil pin do nothing.
type pin struct {
	pins     *Pins
	once     sync.Once
	resolved chan struct{} // closed when id is final
	id       archive.ID    // empty if the restore reads no backup that has a manifest
}

// acquire returns a new unresolved pin, or nil if p is nil.
func (p *Pins) acquire() *pin {
	if p == nil {
		return nil
	}
	newPin := &pin{pins: p, resolved: make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.held == nil {
		p.held = map[*pin]struct{}{}
	}
	p.held[newPin] = struct{}{}
	return newPin
}

// resolve records the chosen backup. Only the first call has an effect.
func (p *pin) resolve(id archive.ID) {
	if p == nil {
		return
	}
	p.once.Do(func() {
		p.id = id
		close(p.resolved)
	})
}

func (p *pin) release() {
	if p == nil {
		return
	}
	p.resolve("")
	p.pins.mu.Lock()
	defer p.pins.mu.Unlock()
	delete(p.pins.held, p)
}

// List returns the pinned backups. It waits for restores that are still choosing theirs, and fails
// only if ctx ends first.
func (p *Pins) List(ctx context.Context) ([]archive.ID, error) {
	p.mu.Lock()
	held := slices.Collect(maps.Keys(p.held))
	p.mu.Unlock()
	var ids []archive.ID
	for _, heldPin := range held {
		select {
		case <-heldPin.resolved:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if heldPin.id != "" {
			ids = append(ids, heldPin.id)
		}
	}
	return ids, nil
}
