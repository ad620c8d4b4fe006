package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Overview is the group of metrics that the board shows first.
const Overview = "Overview"

var errTooManySamples = fmt.Errorf("the report has more than %d samples", samplesMax)

// A Report holds a build, samples, or both. Sending a report twice has the same effect as sending
// it once, because its time identifies a build, and its time and commit identify a sample.
type Report struct {
	Build   *Build
	Samples []Sample
}

// A Build is one run of a job.
type Build struct {
	Job      string
	Commit   string // optional
	Time     time.Time
	Seconds  float64
	Passed   bool
	Tests    int      // number of top-level tests that ran; 0 if unknown
	Failures []string // first failed tests and packages
}

// A Metric identifies a chart.
type Metric struct {
	Group string // tab on which the chart appears
	Name  string
	Unit  string // optional
}

// A Sample is one point of a chart.
type Sample struct {
	Metric
	Subject string // optional name of the line, if the chart compares several things
	Commit  string // optional
	Time    time.Time
	Value   float64
}

// An outline holds the required properties of a report for which zero is a valid value.
type outline struct {
	Build *struct {
		Seconds *float64
		Passed  *bool
	}
	Samples []struct{ Value *float64 }
}

func (o outline) validate() error {
	if o.Build != nil && (o.Build.Seconds == nil || o.Build.Passed == nil) {
		return errors.New("build: Seconds or Passed is missing")
	}
	for i, s := range o.Samples {
		if s.Value == nil {
			return fmt.Errorf("sample %d: the value is missing", i+1)
		}
	}
	return nil
}

// Decode parses a report in JSON. It rejects unknown properties, which are usually misspellings.
func Decode(text []byte) (Report, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	// A sample takes far more memory than "{}" does, so the samples are counted first.
	var o outline
	if err := json.Unmarshal(text, &o); err != nil {
		return Report{}, fmt.Errorf("decode report: %w", err)
	}
	if len(o.Samples) > samplesMax {
		return Report{}, errTooManySamples
	}
	var r Report
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&r); err != nil {
		return Report{}, fmt.Errorf("decode report: %w", err)
	}
	return r, o.validate()
}

// Validate returns an error that describes the first problem of r, or nil if there is none.
func (r Report) Validate() error {
	if r.Build == nil && len(r.Samples) == 0 {
		return errors.New("the report has neither a build nor samples")
	}
	if len(r.Samples) > samplesMax {
		return errTooManySamples
	}
	if r.Build != nil {
		if err := r.Build.validate(); err != nil {
			return fmt.Errorf("build: %w", err)
		}
	}
	for i, s := range r.Samples {
		if err := s.validate(); err != nil {
			return fmt.Errorf("sample %d: %w", i+1, err)
		}
	}
	return nil
}

func (b Build) validate() error {
	if b.Job == "" {
		return errors.New("the job is missing")
	}
	if len(b.Failures) > failuresMax {
		return fmt.Errorf("more than %d failures are listed", failuresMax)
	}
	return cmp.Or(checkNames(b.Job, b.Commit), checkNames(b.Failures...), checkTime(b.Time),
		checkValue(b.Seconds), checkValue(float64(b.Tests)))
}

func (s Sample) validate() error {
	if s.Group == "" || s.Name == "" {
		return errors.New("the group or the name is missing")
	}
	return cmp.Or(checkNames(s.Group, s.Name, s.Unit, s.Subject, s.Commit), checkTime(s.Time), checkValue(s.Value))
}

func checkNames(names ...string) error {
	for _, name := range names {
		if len(name) > nameBytesMax {
			return fmt.Errorf("%.40q… is longer than %d bytes", name, nameBytesMax)
		}
		if !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
			return fmt.Errorf("%q is not printable UTF-8 text", name)
		}
	}
	return nil
}

func checkTime(t time.Time) error {
	if t.Year() < 1970 || t.Year() > 2200 {
		return errors.New("the time is missing, or not between 1970 and 2200")
	}
	return nil
}

func checkValue(v float64) error {
	if math.IsNaN(v) || v < 0 || v > valueMax {
		return fmt.Errorf("%g is not between 0 and %g", v, valueMax)
	}
	return nil
}
