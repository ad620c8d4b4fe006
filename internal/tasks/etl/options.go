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
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Options holds the dependencies of one database's ETL tasks. All fields except Replicas and
// Settings are required.
type Options struct {
	DB         *database.DB
	DatabaseID string        // the database's ID in the cluster state
	Replicas   feed.Replicas // nil if there are no other replicas
	Scripts    *script.Engine
	Memory     *memory.Budget // of the node; nil means no limit
	Settings   Settings
	Now        func() time.Time
	Logger     *slog.Logger
	// OnEvent receives events for the event log. It must not block.
	OnEvent func(Event)
}

// Settings holds the node's ETL settings. Zero fields get their defaults.
type Settings struct {
	DocumentsMax     int           // per batch; default 8,192
	FileDocumentsMax int           // per batch of Parquet files; default 65,536
	BatchBytesMax    int           // default 64 MiB
	TransformTimeMax time.Duration // for reading and transforming a batch; default 30 s
	BackoffMax       time.Duration // default 900 s
	FailedThreshold  float64       // share of failed documents above which a task pauses; default 0.9
	// The task pauses when one transform has this many dead letters. The default is the constant
	// DeadLettersMax
	DeadLettersMax int
}

func (s Settings) withDefaults() Settings {
	return Settings{
		DocumentsMax: cmp.Or(s.DocumentsMax, 8192), FileDocumentsMax: cmp.Or(s.FileDocumentsMax, 65536),
		BatchBytesMax:    cmp.Or(s.BatchBytesMax, 64<<20),
		TransformTimeMax: cmp.Or(s.TransformTimeMax, 30*time.Second), BackoffMax: cmp.Or(s.BackoffMax, 900*time.Second),
		FailedThreshold: cmp.Or(s.FailedThreshold, 0.9), DeadLettersMax: cmp.Or(s.DeadLettersMax, DeadLettersMax),
	}
}

// Event is a notification for operators. Its text contains no document data.
type Event struct {
	Text      string
	Recovered bool // if false, the event is a warning
}

// Task is an ETL task with everything that is needed to reach its destination.
type Task struct {
	Key        uint64 // Key of the state.OngoingTask
	Definition etldef.Definition
	Connection connection.String // including its secrets
	Driver     load.Driver
	Node       connection.Node
}

// Ownership is this node's ownership of a task. *job.Task implements it, and documents the methods.
// The position that Position returns and Advance takes is the encoded Progress of all transforms.
type Ownership interface {
	Position() string
	Advance(position string)
	AddProcessed(n int64)
	Report(err error)
	Confirm(ctx context.Context) error
	Term(ctx context.Context) (uint64, error)
	Save(ctx context.Context) error
	Pause(ctx context.Context, reason error) error
}

// pipeline is a compiled transform, with the options for creating its destination.
type pipeline struct {
	task *Task
	// name is the name of the transform.
	name        string
	transformer *transform.Transformer
	loadOptions load.Options
}

// sourceDB identifies the database that tasks read, as their destinations see it, and holds the
// engine that compiles their scripts.
type sourceDB struct {
	scripts *script.Engine
	// The database's name, its ID in the cluster state, and the ID of this replica.
	name, id, replica string
}

func (o *Options) sourceDB() sourceDB {
	return sourceDB{scripts: o.Scripts, name: o.DB.Name(), id: o.DatabaseID, replica: o.DB.ID()}
}

// newPipeline compiles a transform. It derives load.Options.Task, under which a destination
// stores its checkpoint, from the database's ID, the task's key and the transform's name.
func (d sourceDB) newPipeline(task *Task, t etldef.Transform) (*pipeline, error) {
	transformer, err := transform.Compile(d.scripts, task.Definition, t)
	if err != nil {
		return nil, err
	}
	if strings.TrimSpace(t.Script) == "" {
		t.Script = ""
	}
	databaseHash, nameHash := sha256.Sum256([]byte(d.id)), sha256.Sum256(docstore.FoldCase(t.Name))
	loadOptions := load.Options{
		Connection: task.Connection, Definition: task.Definition, Transform: t, Node: task.Node,
		Task:   fmt.Sprintf("%x-%d-%x", databaseHash[:12], task.Key, nameHash[:6]),
		Source: "/databases/" + url.PathEscape(d.name) + "/etl/" + url.PathEscape(task.Definition.Name), SourceID: d.replica,
	}
	loadOptions.Targets, loadOptions.AnyTarget = transformer.Targets()
	return &pipeline{task: task, name: t.Name, transformer: transformer, loadOptions: loadOptions}, nil
}
