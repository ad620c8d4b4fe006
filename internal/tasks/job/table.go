package job

import (
	"context"
	"log/slog"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/database"
)

// jobs is what each open database has done to it in the background. They start in this order, and end in the reverse.
var jobs = []Job{
	timeSeriesPolicies,
	expiration,
	refresh,
	tombstoneCleanup,
	receiptCleanup,
	autoIndexCleanup,
	conflictResolution,
}

// Job is a row of the table.
type Job struct {
	Name  string // as those who ask for states are told
	Place Place
	// Member is the one of the database's record that configures the job. Empty: nothing there does.
	Member string
	// Plan reads the text of that member, a JSON object; empty and null are no configuration. A Plan without Pass is nothing to do.
	Plan func(o Options, text []byte) (Plan, error)

	// What the log says, as constants: of a configuration that Plan refuses, and of a pass that fails.
	Refused, Failed string
}

// Place says who runs a job, of the nodes that have the database.
type Place string

// The places.
const (
	EachNode Place = "EachNode" // it looks after the copy of the node
	OneNode  Place = "OneNode"  // what it writes is for all copies
)

// Plan is what a configuration asks for.
type Plan struct {
	Every time.Duration // from the start of a pass to that of the next
	// Pass does what is due, and returns of how many things it was. It ends soon after ctx. What it leaves undone, the next does.
	Pass func(ctx context.Context) (done int64, err error)

	// Next, if there is one, says after each pass when to look again, in the place of Every; and Wake begins a pass earlier.
	Next func() time.Duration
	Wake <-chan struct{}
}

// Options says what jobs work with. All fields are required.
type Options struct {
	DB      *database.DB
	Propose func(context.Context, cluster.Proposal) (cluster.Result, error) // has the cluster decide
	Now     func() time.Time
	Logger  *slog.Logger
	Owns    func() bool // tells whether jobs whose place is OneNode are up to this one, as it looks right now

	CleanTombstonesEvery time.Duration // longer than snapshots are held
}
