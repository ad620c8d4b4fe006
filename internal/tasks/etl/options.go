package etl

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/definition"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Options say what the ETL tasks of one database work with. All but Replicas and Settings are required.
type Options struct {
	DB         *database.DB
	DatabaseID string        // in the cluster's state
	Replicas   feed.Replicas // nil: there are no others
	Scripts    *script.Engine
	Budget     *memory.Budget // for the batches of all databases
	Settings   Settings
	Now        func() time.Time
	Logger     *slog.Logger
	// Note takes what belongs in the event log. It must not wait.
	Note func(Event)
}

// Settings are those of the node. What is zero has its default.
type Settings struct {
	DocumentsMax     int           // in a batch; 8,192
	FileDocumentsMax int           // in a batch of Parquet files; 65,536
	BatchBytesMax    int           // 64 MiB
	TransformTimeMax time.Duration // for reading and transforming a batch; 30 s
	BackoffMax       time.Duration // 900 s
	FailedThreshold  float64       // the share of failed documents above which a task pauses; 0.9
	DeadLettersMax   int           // DeadLettersMax
}

func (s Settings) withDefaults() Settings {
	return Settings{
		DocumentsMax: cmp.Or(s.DocumentsMax, 8192), FileDocumentsMax: cmp.Or(s.FileDocumentsMax, 65536), BatchBytesMax: cmp.Or(s.BatchBytesMax, 64<<20),
		TransformTimeMax: cmp.Or(s.TransformTimeMax, 30*time.Second), BackoffMax: cmp.Or(s.BackoffMax, 900*time.Second),
		FailedThreshold: cmp.Or(s.FailedThreshold, 0.9), DeadLettersMax: cmp.Or(s.DeadLettersMax, DeadLettersMax),
	}
}

// Event is something that operators should hear of. Its text has nothing of any document.
type Event struct {
	Text      string
	Recovered bool // else it is a warning
}

// Task is an ETL task with the way to its destination.
type Task struct {
	Key        uint64 // of state.OngoingTask
	Definition definition.Definition
	Connection connection.String // with its secrets
	Driver     load.Driver
	Node       connection.Node
}

// Hold is this node's hold on a task, as a *job.Task has it.
type Hold interface {
	Position() string
	Advance(position string)
	Count(n int64)
	Report(err error)
	Confirm(ctx context.Context) error
	Term(ctx context.Context) (uint64, error)
	Save(ctx context.Context) error
	Pause(ctx context.Context, why error) error
}

// pipe is a transform that is compiled, with what it takes to make its destination.
type pipe struct {
	task        *Task
	name        string
	transformer *transform.Transformer
	target      load.Options
}

// origin is the database that tasks read, as their destinations know it.
type origin struct {
	scripts           *script.Engine
	name, id, replica string
}

func (o *Options) origin() origin {
	return origin{scripts: o.Scripts, name: o.DB.Name(), id: o.DatabaseID, replica: o.DB.ID()}
}

func (o origin) newPipe(task *Task, t definition.Transform) (*pipe, error) {
	transformer, err := transform.Compile(o.scripts, task.Definition, t)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(t.Script) == "" {
		t.Script = ""
	}
	database, name := sha256.Sum256([]byte(o.id)), sha256.Sum256(docstore.Folded(t.Name))
	target := load.Options{
		Connection: task.Connection, Definition: task.Definition, Transform: t, Node: task.Node,
		Task:   fmt.Sprintf("%x-%d-%x", database[:12], task.Key, name[:6]),
		Source: "/databases/" + url.PathEscape(o.name) + "/etl/" + url.PathEscape(task.Definition.Name), SourceID: o.replica,
	}
	target.Targets, target.AnyTarget = transformer.Targets()
	return &pipe{task: task, name: t.Name, transformer: transformer, target: target}, nil
}
