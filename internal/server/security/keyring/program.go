package keyring

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/subprocess"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// runProgram runs the master key program, and parses its output into key.
func (m *MasterSource) runProgram(ctx context.Context, key *[crypt.KeyBytes]byte) error {
	provider := subprocess.Program{Path: m.Program, Arguments: m.Arguments, Timeout: m.Timeout}
	out, err := provider.Call(ctx, subprocess.Request{Operation: "LoadMasterKey"}, masterTextBytesMax)
	defer clear(out)
	if err == nil {
		return readKey(key, out, m.describeProgram())
	}
	failure, ok := errors.AsType[*subprocess.Error](err)
	if !ok {
		return err
	}
	sourceErr := &SourceError{Source: m.describeProgram(), Stderr: failure.Stderr, Err: failure.Err}
	switch failure.Reason {
	case subprocess.TimedOut:
		sourceErr.Reason = TimedOut
	case subprocess.OutputTooLong:
		sourceErr.Reason, sourceErr.Bytes = TooLong, masterTextBytesMax
	case subprocess.Failed:
		sourceErr.Reason = Failed
	case subprocess.CannotStart:
		sourceErr.Reason = CannotStart
	}
	return sourceErr
}

func (m *MasterSource) describeProgram() string {
	return fmt.Sprintf("master key program %q", m.Program)
}
