package feed

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Task describes a task as it was last saved in the cluster state.
type Task struct {
	Name     string // also the name of the database.Consumer that retains the task's tombstones
	Source   Source
	Position string
}

// FollowerOptions configures a Follower. All fields are required.
type FollowerOptions struct {
	DB     *database.DB
	Logger *slog.Logger
	// Prefixes lists the name prefixes of tasks, such as "subscriptions/". The Follower never
	// removes a database.Consumer whose name has none of them.
	Prefixes []string
	// Tasks returns all tasks, and a channel that is closed when their positions may have changed.
	// ok is false if the tasks are currently unknown.
	Tasks func() (tasks []Task, changed <-chan struct{}, ok bool)
	// HeldTombstonesMax limits the tombstones retained for one task. Beyond the limit they may be
	// purged, and the task may miss those deletes.
	HeldTombstonesMax int64
}

// Follower tracks the saved positions of tasks on one replica, regardless of which node owns them.
// It skips the handled rows as a new owner would, and stores a bookmark after them, so the cost of
// a takeover does not depend on the size of the database. For tasks that need deletes, it also
// retains the tombstones after the bookmark.
type Follower struct {
	options FollowerOptions
	wake    chan struct{} // capacity 1
	stop    context.CancelFunc
	wg      sync.WaitGroup

	tasks map[string]*taskTracker // by name; owned by the run goroutine
}

// NewFollower starts a Follower. It is idle while there are no tasks.
func NewFollower(o FollowerOptions) *Follower {
	ctx, stop := context.WithCancel(context.Background())
	f := &Follower{options: o, wake: make(chan struct{}, 1), stop: stop, tasks: map[string]*taskTracker{}}
	f.wg.Go(func() { f.run(ctx) })
	return f
}

// Wake notifies the Follower that tasks may have been created, changed or deleted.
func (f *Follower) Wake() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Close stops the Follower and waits for its goroutine. The tasks' tombstones remain retained.
func (f *Follower) Close() {
	f.stop()
	f.wg.Wait()
	for _, t := range f.tasks {
		t.closeConsumer()
	}
}

// run makes passes over all tasks until ctx ends. It starts the next pass at once if a task has
// more handled rows to skip. Otherwise it pauses for followInterval and then, unless the pass
// failed, waits for a write or a changed position. If there are no tasks, it waits only for Wake.
// Wake also ends any pause. An error is logged unless it repeats the previous one.
func (f *Follower) run(ctx context.Context) {
	lastError := ""
	for ctx.Err() == nil {
		written := f.options.DB.NextWrite("")
		tasks, changed, ok := f.options.Tasks()
		var more bool
		var err error
		if ok {
			more, err = f.advanceAll(ctx, tasks)
		}
		if err != nil && err.Error() != lastError && ctx.Err() == nil {
			lastError = err.Error()
			f.options.Logger.Warn("failed to track task position on this replica", "db", f.options.DB.Name(), "err", err)
		}
		switch {
		case more:
		case err != nil:
			f.sleep(ctx)
		case ok && len(tasks) == 0:
			f.awaitWork(ctx, nil, nil)
		case f.sleep(ctx):
			f.awaitWork(ctx, changed, written)
		}
	}
}

// sleep waits for followInterval. It returns false if it was woken or canceled first.
func (f *Follower) sleep(ctx context.Context) bool {
	select {
	case <-time.After(followInterval):
		return true
	case <-f.wake:
	case <-ctx.Done():
	}
	return false
}

func (f *Follower) awaitWork(ctx context.Context, changed, written <-chan struct{}) {
	select {
	case <-changed:
	case <-written:
	case <-f.wake:
	case <-ctx.Done():
	}
}

// advanceAll advances each task by one bounded scan. more reports that some task has further
// handled rows to skip.
func (f *Follower) advanceAll(ctx context.Context, tasks []Task) (more bool, err error) {
	before := f.tasks
	f.tasks = make(map[string]*taskTracker, len(tasks))
	var errs []error
	for _, task := range tasks {
		t := before[task.Name]
		if delete(before, task.Name); t == nil {
			t = &taskTracker{options: &f.options}
		}
		f.tasks[task.Name] = t
		errs = append(errs, t.update(ctx, task))
	}
	for _, t := range before {
		t.closeConsumer()
	}
	bookmarks := setBookmarks{}
	for _, task := range tasks {
		hasMore, err := f.tasks[task.Name].advance(ctx, bookmarks)
		more, errs = more || hasMore, append(errs, err)
	}
	return more, errors.Join(append(errs, f.saveAndCleanUp(ctx, bookmarks))...)
}

// saveAndCleanUp writes bookmarks, and removes each database.Consumer and bookmark that no task
// needs any more. It looks for them in the database rather than in f.tasks, so it also cleans up
// after tasks that changed while the database was closed.
func (f *Follower) saveAndCleanUp(ctx context.Context, bookmarks setBookmarks) error {
	var obsolete []string
	err := f.options.DB.View(func(tx *storage.ReadTx) error {
		for c, err := range f.options.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			isTask := slices.ContainsFunc(f.options.Prefixes, func(prefix string) bool { return strings.HasPrefix(c.Name, prefix) })
			if t := f.tasks[c.Name]; isTask && (t == nil || !t.wantsTombstones()) {
				obsolete = append(obsolete, c.Name)
			}
		}
		keys, err := f.options.DB.Store().Bookmarks(tx)
		used := map[bundle.BookmarkKey]bool{}
		for _, t := range f.tasks {
			used[t.bookmarkKey], used[missedDeletesKey(t.bookmarkKey)] = true, true
		}
		for _, key := range slices.DeleteFunc(keys, func(key bundle.BookmarkKey) bool { return used[key] }) {
			bookmarks[key] = 0
		}
		return err
	})
	for _, name := range obsolete {
		err = errors.Join(err, f.options.DB.RemoveConsumer(ctx, name))
	}
	if err != nil || len(bookmarks) == 0 {
		return err
	}
	return f.options.DB.Do(ctx, bookmarks)
}

// setBookmarks is a database.Command that sets bookmarks to etags. An etag of 0 removes the
// bookmark.
type setBookmarks map[bundle.BookmarkKey]int64

func (c setBookmarks) Run(tx *storage.WriteTx, store *bundle.Store) error {
	keys := make([]bundle.BookmarkKey, 0, len(c))
	for key := range c {
		keys = append(keys, key)
	}
	// a fixed order makes the page layout deterministic
	slices.SortFunc(keys, func(a, b bundle.BookmarkKey) int { return slices.Compare(a[:], b[:]) })
	for _, key := range keys {
		if err := store.SetBookmark(tx, key, c[key]); err != nil {
			return err
		}
	}
	return nil
}

func (c setBookmarks) SizeBytes() int { return 0 }

func (c setBookmarks) Traits() database.Traits { return database.Bookkeeping }
