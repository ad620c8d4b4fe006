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

// Task is a task as the cluster has last saved it.
type Task struct {
	Name     string // among the consumers of the database
	Source   Source
	Position string
}

// FollowerOptions say what a Follower follows. All are required.
type FollowerOptions struct {
	DB     *database.DB
	Logger *slog.Logger
	// Prefixes are those of the names of tasks, such as subscriptions/. Other consumers are left alone.
	Prefixes []string
	// Tasks returns all tasks, and a channel that is closed when their positions may be different. It is false if that is not known now.
	Tasks func() (tasks []Task, changed <-chan struct{}, ok bool)
	// HeldTombstonesMax is how many tombstones stay for a task. Beyond that they go, and it may miss those deletes.
	HeldTombstonesMax int64
}

// Follower follows the saved positions of tasks on one replica, whoever owns them. It passes over the rows that they have handled, as a new owner would, and leaves a bookmark there: so
// taking over costs the same in a database of any size. For tasks that want deletes, it holds back the tombstones after that place.
type Follower struct {
	o       FollowerOptions
	wake    chan struct{} // capacity 1
	stop    context.CancelFunc
	running sync.WaitGroup

	tasks map[string]*followed // by name; of the goroutine
}

// NewFollower starts a follower. It costs nothing while there are no tasks.
func NewFollower(o FollowerOptions) *Follower {
	ctx, stop := context.WithCancel(context.Background())
	f := &Follower{o: o, wake: make(chan struct{}, 1), stop: stop, tasks: map[string]*followed{}}
	f.running.Go(func() { f.run(ctx) })
	return f
}

// Wake says that tasks may have been made, changed or deleted.
func (f *Follower) Wake() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Close ends the follower, and waits for that. Tombstones stay for the tasks.
func (f *Follower) Close() {
	f.stop()
	f.running.Wait()
	for _, t := range f.tasks {
		t.release()
	}
}

func (f *Follower) run(ctx context.Context) {
	said := ""
	for ctx.Err() == nil {
		written := f.o.DB.Written("")
		tasks, changed, ok := f.o.Tasks()
		var more bool
		var err error
		if ok {
			more, err = f.pass(ctx, tasks)
		}
		if err != nil && err.Error() != said && ctx.Err() == nil {
			said = err.Error()
			f.o.Logger.Warn("this replica cannot follow the position of a task", "db", f.o.DB.Name(), "err", err)
		}
		switch {
		case more:
		case err != nil:
			f.rest(ctx)
		case ok && len(tasks) == 0:
			f.await(ctx, nil, nil)
		case f.rest(ctx):
			f.await(ctx, changed, written)
		}
	}
}

// rest is false if it was woken.
func (f *Follower) rest(ctx context.Context) bool {
	select {
	case <-time.After(followEvery):
		return true
	case <-f.wake:
	case <-ctx.Done():
	}
	return false
}

func (f *Follower) await(ctx context.Context, changed, written <-chan struct{}) {
	select {
	case <-changed:
	case <-written:
	case <-f.wake:
	case <-ctx.Done():
	}
}

// pass moves each task on by one visit. more says that one has not come to its end.
func (f *Follower) pass(ctx context.Context, tasks []Task) (more bool, err error) {
	before := f.tasks
	f.tasks = make(map[string]*followed, len(tasks))
	var errs []error
	for _, task := range tasks {
		t := before[task.Name]
		if delete(before, task.Name); t == nil {
			t = &followed{o: &f.o}
		}
		f.tasks[task.Name] = t
		errs = append(errs, t.take(ctx, task))
	}
	for _, t := range before {
		t.release()
	}
	marks := setBookmarks{}
	for _, task := range tasks {
		goesOn, err := f.tasks[task.Name].moveOn(ctx, marks)
		more, errs = more || goesOn, append(errs, err)
	}
	return more, errors.Join(append(errs, f.tidy(ctx, marks))...)
}

// tidy writes bookmarks, and removes what was kept for tasks that need it no more, also while the database was closed.
func (f *Follower) tidy(ctx context.Context, marks setBookmarks) error {
	var gone []string
	err := f.o.DB.View(func(tx *storage.ReadTx) error {
		for c, err := range f.o.DB.Store().Consumers(tx) {
			if err != nil {
				return err
			}
			isTask := slices.ContainsFunc(f.o.Prefixes, func(prefix string) bool { return strings.HasPrefix(c.Name, prefix) })
			if t := f.tasks[c.Name]; isTask && (t == nil || !t.wantsTombstones()) {
				gone = append(gone, c.Name)
			}
		}
		keys, err := f.o.DB.Store().Bookmarks(tx)
		used := map[bundle.BookmarkKey]bool{}
		for _, t := range f.tasks {
			used[t.key], used[overdueMark(t.key)] = true, true
		}
		for _, key := range slices.DeleteFunc(keys, func(key bundle.BookmarkKey) bool { return used[key] }) {
			marks[key] = 0
		}
		return err
	})
	for _, name := range gone {
		err = errors.Join(err, f.o.DB.Unfollow(ctx, name))
	}
	if err != nil || len(marks) == 0 {
		return err
	}
	return f.o.DB.Do(ctx, marks)
}

// setBookmarks is the command that moves bookmarks to etags, or removes them.
type setBookmarks map[bundle.BookmarkKey]int64

// Run implements database.Command.
func (c setBookmarks) Run(tx *storage.WriteTx, store *bundle.Store) error {
	keys := make([]bundle.BookmarkKey, 0, len(c))
	for key := range c {
		keys = append(keys, key)
	}
	slices.SortFunc(keys, func(a, b bundle.BookmarkKey) int { return slices.Compare(a[:], b[:]) }) // the same pages in each run
	for _, key := range keys {
		if err := store.SetBookmark(tx, key, c[key]); err != nil {
			return err
		}
	}
	return nil
}

// SizeBytes implements database.Command.
func (c setBookmarks) SizeBytes() int { return 0 }
