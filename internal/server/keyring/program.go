package keyring

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/program"
	"github.com/rookerydb/rookery/internal/storage/crypt"
)

// run runs the master key program, and parses its output into key.
func (m *Master) run(ctx context.Context, key *[crypt.KeyBytes]byte) error {
	keeper := program.Program{Path: m.Program, Arguments: m.Arguments, Timeout: m.Timeout}
	out, err := keeper.Ask(ctx, program.Request{Operation: "LoadMasterKey"}, masterTextBytesMax)
	defer clear(out)
	if err == nil {
		return readKey(key, out, m.programSource())
	}
	failure, ok := errors.AsType[*program.Error](err)
	if !ok {
		return err
	}
	why := &SourceError{Source: m.programSource(), Said: failure.Said, Err: failure.Err}
	switch failure.Reason {
	case program.TimedOut:
		why.Reason = TimedOut
	case program.TooLong:
		why.Reason, why.Bytes = TooLong, masterTextBytesMax
	case program.Failed:
		why.Reason = Failed
	case program.CannotStart:
		why.Reason = CannotStart
	}
	return why
}

func (m *Master) programSource() string { return fmt.Sprintf("master key program %q", m.Program) }
