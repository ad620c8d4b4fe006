package launch

import (
	"log/slog"
	"os"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/config"
)

// applyMemoryLimit determines how much memory this process may use, and returns a description of
// the machine with that limit. It sets the garbage collector's limit to stay within that amount,
// unless the operator has set GOMEMLIMIT. It also keeps the collector from running while the heap
// is still small.
func applyMemoryLimit(cfg config.Config, log *slog.Logger) *memory.Machine {
	machine := memory.Detect(os.DirFS("/")).WithLimit(cfg.Memory.LimitBytes)
	var gcLimit int64
	if os.Getenv("GOMEMLIMIT") == "" {
		gcLimit = memory.SetGCLimit(machine.Limit())
	}
	memory.SetHeapFloor(machine.Limit())
	log.Info("memory limit", "limit_bytes", machine.Limit().Bytes, "source", machine.Limit().Source.String(), "collector_bytes", gcLimit)
	return &machine
}
