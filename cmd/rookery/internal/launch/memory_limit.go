package launch

import (
	"log/slog"
	"os"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/config"
)

// applyMemoryLimit determines how much memory this process may use, and sets the garbage
// collector's limit to stay within it, unless the operator has set GOMEMLIMIT.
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
