package report

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// A cached result has "(cached)" instead of a time, and so yields no sample.
	packageLine = regexp.MustCompile(`^ok\s+(\S+)\s+([\d.]+)s`)
	failureLine = regexp.MustCompile(`^(?:--- FAIL: |FAIL\t)(\S+)`)
	// A benchmark prints its name, its iterations, and pairs of a value and a unit.
	benchmarkLine = regexp.MustCompile(`^Benchmark(\S+)\s+\d+\s+(.+)`)
	deepLine      = regexp.MustCompile(`^deep: (\S+) passed in (\d+) s`)
)

// A Parser is an [io.Writer] that collects results from the output of "go test", with or without
// -json and -bench, and of Rookery's "make deep". It ignores all other lines. The zero value is
// ready to use.
type Parser struct {
	line          []byte // incomplete last line
	benchmarkName string // output of an event whose results follow in the next event
	pkg           string // package whose benchmarks are running

	tests    int
	failures []string
	metrics  []Metric // keys of values, in order of appearance
	values   map[Metric][]float64
}

// Write parses the complete lines of output. It never fails.
func (p *Parser) Write(output []byte) (int, error) {
	for part := range bytes.Lines(output) {
		p.line = append(p.line, part[:min(len(part), lineBytesMax-len(p.line))]...)
		if part[len(part)-1] == '\n' {
			p.flushLine()
		}
	}
	return len(output), nil
}

// Report completes b with the results, and returns it with its samples. The value of a repeated
// benchmark is the median. The duration of b is a sample only if b passed, because a build that
// fails early would look like an improvement.
func (p *Parser) Report(b Build) Report {
	p.flushLine()
	b.Tests = p.tests
	b.Failures = p.failures
	r := Report{Build: &b}
	add := func(m Metric, value float64) {
		r.Samples = append(r.Samples, Sample{Metric: m, Commit: b.Commit, Time: b.Time, Value: value})
	}
	if b.Passed {
		add(Metric{Group: Overview, Name: b.Job, Unit: "s"}, b.Seconds)
	}
	for _, m := range p.metrics {
		add(Metric{Group: b.Job, Name: m.Name, Unit: m.Unit}, median(p.values[m]))
	}
	return r
}

func (p *Parser) flushLine() {
	var event struct{ Action, Test, Output string } // See "go doc test2json".
	switch {
	case json.Unmarshal(p.line, &event) != nil:
		p.parseText(string(p.line))
	case strings.HasPrefix(event.Output, "Benchmark") && strings.HasSuffix(event.Output, "\t"):
		p.benchmarkName = event.Output
	case event.Action == "output":
		p.parseText(p.benchmarkName + event.Output)
		p.benchmarkName = ""
	case event.Action == "pass" || event.Action == "fail":
		if event.Test != "" && !strings.Contains(event.Test, "/") {
			p.tests++
		}
	}
	p.line = p.line[:0]
}

func (p *Parser) parseText(line string) {
	if pkg, ok := strings.CutPrefix(line, "pkg: "); ok {
		p.pkg = shortenPackage(strings.TrimSpace(pkg))
	} else if m := packageLine.FindStringSubmatch(line); m != nil {
		p.addValue(Metric{Name: shortenPackage(m[1]), Unit: "s"}, m[2])
	} else if m := deepLine.FindStringSubmatch(line); m != nil {
		p.addValue(Metric{Name: "deep: " + m[1], Unit: "s"}, m[2])
	} else if m := benchmarkLine.FindStringSubmatch(line); m != nil {
		name := strings.TrimSpace(p.pkg + " " + m[1])
		for pairs := strings.Fields(m[2]); len(pairs) >= 2; pairs = pairs[2:] {
			p.addValue(Metric{Name: name, Unit: pairs[1]}, pairs[0])
		}
	} else if m := failureLine.FindStringSubmatch(line); m != nil {
		if len(p.failures) < failuresMax && checkNames(m[1]) == nil {
			p.failures = append(p.failures, shortenPackage(m[1]))
		}
	}
}

// addValue records a result. It skips a result that the board would reject, because tests may print
// anything, and one such line must not cost the whole report.
func (p *Parser) addValue(m Metric, number string) {
	value, err := strconv.ParseFloat(number, 64)
	if err != nil || checkValue(value) != nil || m.Name == "" || checkNames(m.Name, m.Unit) != nil {
		return
	}
	// The one metric beyond samplesMax makes Report.Validate report the overflow.
	if len(p.metrics) > samplesMax || len(p.values[m]) == repetitionsMax {
		return
	}
	if p.values == nil {
		p.values = map[Metric][]float64{}
	}
	if p.values[m] == nil {
		p.metrics = append(p.metrics, m)
	}
	p.values[m] = append(p.values[m], value)
}

// shortenPackage removes the host and the owner from an import path such as github.com/owner/repo.
func shortenPackage(path string) string {
	parts := strings.SplitN(path, "/", 3)
	if len(parts) == 3 && strings.Contains(parts[0], ".") && parts[2] != "" {
		return parts[2]
	}
	return path
}

// median sorts values, which must not be empty, and returns their median.
func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
