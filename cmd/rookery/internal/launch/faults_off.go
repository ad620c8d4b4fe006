//go:build !faults

package launch

import "github.com/rookerydb/rookery/internal/server/node"

// injectFaults does nothing without the build tag "faults".
func injectFaults(*node.Options) {}
