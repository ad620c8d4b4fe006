package compression

import (
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// Options configures the compression of one environment. Env, FS, Dir, Now and Rand are required.
// In all other fields, zero selects the default.
type Options struct {
	Env *storage.Env
	FS  vfs.FS // the environment's file system
	Dir string // the environment's directory, where the dictionary copies are stored too

	Now    func() time.Time // for the training time, which is only informational
	Rand   *rand.Rand       // selects samples; the service takes ownership of it
	Logger *slog.Logger

	// Sealer encrypts the dictionary copies, which contain fragments of values. It is required if
	// the environment is encrypted, and must be nil otherwise.
	Sealer zdict.Sealer
	// Wipe overwrites memory that held values as soon as it is no longer needed, as encrypted
	// environments do. It more than doubles the cost of a read.
	Wipe bool

	// TrainAfterValues is the number of values of a name after which a dictionary is trained. A low
	// setting gives a poor dictionary, and a high setting a late one. The default is 1024, and the
	// minimum is 64.
	TrainAfterValues int
	// Sample supplies the training data of compact dictionaries. Without it, none are trained.
	Sample Sampler
	// AllowCompact, unless it is nil, is called before a compact dictionary is stored. An error prevents that.
	AllowCompact func() error

	// RetrainThreshold is the fraction of a dictionary's best ratio below which a new dictionary is
	// trained. A setting near 1 causes useless trainings, and a setting near 0 prevents retraining.
	// The default is 0.85.
	RetrainThreshold float64

	// ReadOnly disables writing the copies, and forbids sessions.
	ReadOnly bool
	// ManualTraining disables the training goroutine, which leaves training to calls of Train.
	ManualTraining bool
}

func (o Options) withDefaults() Options {
	invariant.Assert(o.Env != nil && o.FS != nil && o.Dir != "" && o.Now != nil && o.Rand != nil,
		"compression.Options needs Env, FS, Dir, Now and Rand")
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.TrainAfterValues == 0 {
		o.TrainAfterValues = 1024
	}
	o.TrainAfterValues = max(o.TrainAfterValues, zdict.SamplesMin)
	if o.RetrainThreshold == 0 {
		o.RetrainThreshold = 0.85
	}
	return o
}
