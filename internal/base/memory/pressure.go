package memory

import (
	"slices"
	"sync/atomic"
	"time"
)

// Severity is the level of memory pressure. Monitoring exposes the numeric values.
type Severity uint8

// The levels of memory pressure, from the least to the most severe. The names Low and ExtremelyLow
// describe the available memory, not the pressure.
const (
	Normal       Severity = iota
	Low                   // available memory is below Status.LowBytes
	ExtremelyLow          // available memory is below a quarter of Status.LowBytes
)

// String returns a human-readable name for the severity.
func (s Severity) String() string { return [...]string{"normal", "low", "extremely low"}[s] }

// A Change records one change of severity.
type Change struct {
	At             time.Time
	Severity       Severity // the new severity
	AvailableBytes int64    // at the time of the change
}

// Status is an immutable snapshot of the memory state. A PressureMonitor leaves Releases and
// AddressWarning zero; the caller sets them before it publishes the status.
type Status struct {
	Severity       Severity
	AvailableBytes int64    // at the last reading
	LowBytes       int64    // the low-memory threshold
	Changes        []Change // the last 32 changes, oldest first
	Releases       uint64   // times that unused memory was returned to the operating system
	AddressWarning bool     // the address space is nearly exhausted
}

// A StatusHolder publishes the latest Status to concurrent readers. The zero value reports Normal.
type StatusHolder struct{ status atomic.Pointer[Status] }

// Status returns the latest status. Its Changes slice is shared, and must not be modified.
func (h *StatusHolder) Status() Status {
	if s := h.status.Load(); s != nil {
		return *s
	}
	return Status{}
}

// Publish replaces the status.
func (h *StatusHolder) Publish(s Status) { h.status.Store(&s) }

// A PressureMonitor decides from readings of the available memory whether memory is low. It reads
// neither the clock nor any file: the caller passes each reading and its time to Step.
//
// The severity rises with the first reading below a threshold. It falls only after three
// consecutive readings of at least 1.5 times that threshold. This hysteresis keeps a machine near
// the threshold from flapping.
type PressureMonitor struct {
	status       Status
	goodReadings int // consecutive readings that would allow a lower severity
}

// NewPressureMonitor returns a monitor with the given low-memory threshold in bytes.
func NewPressureMonitor(lowBytes int64) *PressureMonitor {
	return &PressureMonitor{status: Status{LowBytes: lowBytes}}
}

// Status returns the state after the last step.
func (m *PressureMonitor) Status() Status { return m.status }

// Step processes a reading of the available bytes taken at now, and reports whether the severity
// changed.
//
// A lower severity requires readings of 1.5 times the threshold. Instead of multiplying the
// thresholds, Step computes withMargin, the severity that two thirds of the reading would have.
func (m *PressureMonitor) Step(available int64, now time.Time) (changed bool) {
	m.status.AvailableBytes = available
	measured, withMargin := m.severity(available), m.severity(available*2/3)
	switch {
	case measured > m.status.Severity:
		m.setSeverity(measured, available, now)
		return true
	case withMargin >= m.status.Severity:
		m.goodReadings = 0
		return false
	}
	if m.goodReadings++; m.goodReadings < recoveryReadings {
		return false
	}
	m.setSeverity(withMargin, available, now)
	return true
}

// severity returns the severity of a single reading, without hysteresis.
func (m *PressureMonitor) severity(available int64) Severity {
	switch {
	case available < m.status.LowBytes/4:
		return ExtremelyLow
	case available < m.status.LowBytes:
		return Low
	}
	return Normal
}

func (m *PressureMonitor) setSeverity(to Severity, available int64, now time.Time) {
	m.goodReadings = 0
	m.status.Severity = to
	changes := append(slices.Clone(m.status.Changes), Change{At: now, Severity: to, AvailableBytes: available})
	m.status.Changes = changes[max(0, len(changes)-changesMax):]
}
