//go:build !unix

package workload

import (
	"errors"
	"time"
)

func (*process) freeze(time.Duration) error {
	return errors.New("this system cannot freeze a process: choose other workloads with -only")
}
