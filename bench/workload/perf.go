package workload

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
)

// recordProfile calls run while Linux's perf writes a CPU profile of a process to file.
func recordProfile(pid int, file string, run func() error) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	// perf records for as long as its command runs. This command prints a line to signal the start,
	// and exits when its input is closed.
	cmd := exec.Command("perf", "record", "-g", "--freq=999", "--no-buildid", "--no-bpf-event",
		"--pid="+strconv.Itoa(pid), "--output="+file, "--", "sh", "-c", "echo; cat")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if _, err = io.CopyN(io.Discard, stdout, 1); err == nil {
		err = run()
	}
	stdin.Close()
	if waitErr := cmd.Wait(); waitErr != nil {
		return errors.Join(err, fmt.Errorf("perf record: %w: %s", waitErr, &stderr))
	}
	return err
}
