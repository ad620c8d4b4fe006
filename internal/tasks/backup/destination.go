package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// destination is one target of the task, together with the Runner's state for it.
type destination struct {
	objstore.Destination
	holdName  string                 // name of the hold that retains journals or tombstones for this target
	lockError atomic.Pointer[string] // see TargetStatus.LockError
	sentBytes atomic.Int64

	openMu       ctxMutex // guards openedTarget
	openedTarget objstore.Target

	// The fields below are guarded by Runner.mu.
	state       *targetState
	base        *baseBackup // nil if there is none, or the target has not been listed yet
	baseVersion int         // incremented by setBase, to detect a change during a listing
	shipper     *shipper
}

// baseBackup is the base for a target's log and next incremental backup: the newest backup of the
// current timeline, provided that its chain is intact.
type baseBackup struct {
	id           archive.ID
	name, folder string
	// end is the last commit in the backup. It is zero for a logical backup.
	end  storage.LogPoint
	time time.Time
	// chainStart is the time of the chain's full backup.
	chainStart time.Time
	// keepUntil is the end of the chain's object lock, or zero if the chain is not locked.
	keepUntil time.Time
	mark      *clusterdata.Mark // summary of the backup's cluster data; nil unless this Runner wrote the backup
}

func newBaseBackup(m *archive.Manifest, chainStart time.Time) *baseBackup {
	b := &baseBackup{id: m.ID, name: m.Name(), folder: m.Folder, time: m.Time, chainStart: chainStart, keepUntil: m.KeepUntil}
	if m.Documents != nil {
		b.end = m.Documents.End
	}
	return b
}

// newDestination returns the destination for one target of a task. Its holdName consists of the
// task ID, which parseTaskID reads back, the kind of target, and a short hash of the target's
// location.
func newDestination(d objstore.Destination, task uint64) *destination {
	sum := sha256.Sum256([]byte(d.Location()))
	return &destination{Destination: d, holdName: fmt.Sprintf("%d/%s-%x", task, d.Kind(), sum[:4]), openMu: newCtxMutex()}
}

func (d *destination) setBase(b *baseBackup) {
	d.base = b
	d.baseVersion++
}

// openTarget returns the target, opening it on first use. The target is wrapped in the task's rate
// limit and a watchdog.
func (r *Runner) openTarget(ctx context.Context, d *destination) (objstore.Target, error) {
	if err := d.openMu.lock(ctx); err != nil {
		return nil, err
	}
	defer d.openMu.unlock()
	if d.openedTarget == nil {
		t, err := r.opts.Open(ctx, d.Destination)
		if err != nil {
			return nil, err
		}
		d.openedTarget = objstore.Throttle(&watchdogTarget{Target: t}, r.limiter)
	}
	return d.openedTarget, nil
}

func (d *destination) close() error {
	t := d.openedTarget
	if d.openedTarget = nil; t == nil {
		return nil
	}
	return t.Close()
}

// put stores a file and reads it back. If the file appears damaged, put tries once more, to
// distinguish a bad download from a bad file. It returns the outcome of the second attempt, unless
// both attempts were bad uploads (see isBadUpload); then it returns the first error, which
// describes the damage.
func (d *destination) put(ctx context.Context, target objstore.Target, object archive.Object, content io.ReaderAt, keepUntil time.Time) error {
	err := archive.PutVerified(ctx, target, object, content, keepUntil)
	if isErrorType[*archive.DamagedError](err) {
		if retryErr := archive.PutVerified(ctx, target, object, content, keepUntil); !isBadUpload(err) || !isBadUpload(retryErr) {
			err = retryErr
		}
	}
	if err == nil {
		d.sentBytes.Add(object.Size)
	}
	return err
}

func (d *destination) putBytes(ctx context.Context, target objstore.Target, object archive.Object, b []byte, keepUntil time.Time) error {
	return d.put(ctx, target, object, bytes.NewReader(b), keepUntil)
}
