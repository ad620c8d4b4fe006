package launch

import (
	"log/slog"
	"os"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/config"
)

// applyMemoryLimit determines how much memory this process may use, and sets the garbage
// collector's limit to stay within it, unless the operator has set GOMEMLIMIT.
func lookAtMachine(cfg config.Config, log *slog.Logger) *memory.Machine {
	machine := memory.Look(os.DirFS("/")).Within(cfg.Memory.LimitBytes)
	var collector int64
	if os.Getenv("GOMEMLIMIT") == "" {
		collector = memory.LimitCollector(machine.Limit())
	}
	memory.RaiseFloor(machine.Limit())
	log.Info("memory limit", "limit_bytes", machine.Limit().Bytes, "source", machine.Limit().Source.String(), "collector_bytes", collector)
	return &machine
}
