package diagnosis

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
)

// otherKind is the kind of the consumers that have no labels.
const otherKind = "other"

// CPUReport is a CPU profile, summed by the work that the goroutines did.
type CPUReport struct {
	Seconds    float64 // duration of the profile
	Cores      int     // processors that the process may use
	CPUSeconds float64 `json:"CpuSeconds"`
	Results    []Consumer
}

// Consumer is the CPU time of one index, task, operation, query shape or replication link.
type Consumer struct {
	Kind       string
	Database   string
	Name       string
	CPUSeconds float64 `json:"CpuSeconds"`
	Share      float64 // of CPUReport.CPUSeconds, from 0 to 1
	Function   string  // the function that was running most often
}

// ProfileCPU profiles the process for about d, and returns the consumers, largest first.
func (s *Service) ProfileCPU(ctx context.Context, d time.Duration) (CPUReport, error) {
	p, err := s.profiler.profile(ctx, d)
	if err != nil {
		return CPUReport{}, err
	}
	return summarize(p), nil
}

func summarize(p *profile.Profile) CPUReport {
	byConsumer := map[Consumer]map[string]int64{} // nanoseconds by function
	var total time.Duration
	for _, sample := range p.Sample {
		stack := functionNames(sample)
		c := identifyConsumer(sample, stack)
		if byConsumer[c] == nil {
			byConsumer[c] = map[string]int64{}
		}
		nanoseconds := sample.Value[len(sample.Value)-1]
		byConsumer[c][responsibleFunction(stack)] += nanoseconds
		total += time.Duration(nanoseconds)
	}
	consumers := []Consumer{}
	for c, byFunction := range byConsumer {
		var used time.Duration
		for _, nanoseconds := range byFunction {
			used += time.Duration(nanoseconds)
		}
		c.CPUSeconds, c.Share = used.Seconds(), float64(used)/float64(total)
		c.Function, _ = largest(byFunction)
		consumers = append(consumers, c)
	}
	slices.SortFunc(consumers, func(a, b Consumer) int {
		return cmp.Or(cmp.Compare(b.CPUSeconds, a.CPUSeconds), cmp.Compare(a.Database, b.Database), cmp.Compare(a.Name, b.Name))
	})
	if len(consumers) > consumersMax {
		rest := Consumer{Kind: otherKind, Name: "smaller consumers"}
		for _, c := range consumers[consumersMax:] {
			rest.CPUSeconds += c.CPUSeconds
			rest.Share += c.Share
		}
		consumers = append(consumers[:consumersMax], rest)
	}
	return CPUReport{
		Seconds:    time.Duration(p.DurationNanos).Seconds(),
		Cores:      runtime.GOMAXPROCS(0),
		CPUSeconds: total.Seconds(),
		Results:    consumers,
	}
}

func identifyConsumer(sample *profile.Sample, stack []string) Consumer {
	label := func(key string) string { return strings.Join(sample.Label[key], "") }
	switch {
	case label(cpulabel.KindKey) != "":
		return Consumer{Kind: label(cpulabel.KindKey), Database: label(cpulabel.DatabaseKey), Name: label(cpulabel.NameKey)}
	case slices.Contains(stack, "runtime.gcBgMarkWorker"):
		return Consumer{Kind: otherKind, Name: "garbage collection"}
	case slices.ContainsFunc(stack, func(name string) bool { return strings.HasPrefix(name, "net/http.") }):
		return Consumer{Kind: otherKind, Name: "request handling"}
	}
	return Consumer{Kind: otherKind, Name: "background work"}
}

// functionNames returns the stack of a sample, innermost function first.
func functionNames(sample *profile.Sample) (stack []string) {
	for _, location := range sample.Location {
		for _, line := range location.Line {
			stack = append(stack, line.Function.Name)
		}
	}
	return stack
}

// responsibleFunction returns the innermost function outside the standard library, or else the
// innermost function. It omits the directory of the package.
func responsibleFunction(stack []string) string {
	if len(stack) == 0 {
		return ""
	}
	i := slices.IndexFunc(stack, func(name string) bool {
		name, _, _ = strings.Cut(name, "[") // type arguments may contain import paths
		host, _, hasPath := strings.Cut(name, "/")
		return hasPath && strings.Contains(host, ".") || strings.HasPrefix(name, "main.")
	})
	name := stack[max(i, 0)]
	qualified, _, _ := strings.Cut(name, "[")
	return name[strings.LastIndexByte(qualified, '/')+1:]
}

// largest returns the entry with the largest positive value. Ties go to the smaller key.
func largest(values map[string]int64) (key string, value int64) {
	for k, v := range values {
		if v > value || v == value && k < key {
			key, value = k, v
		}
	}
	return key, value
}

// describeLoad takes a short profile and names the largest consumer. It returns "" if that fails.
func (s *Service) describeLoad(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, partTimeout)
	defer cancel()
	report, err := s.ProfileCPU(ctx, highLoadProfile)
	if err != nil || len(report.Results) == 0 {
		return ""
	}
	// Garbage collection is only a consequence, so a substantial labeled consumer takes precedence.
	i := slices.IndexFunc(report.Results, func(c Consumer) bool { return c.Kind != otherKind && c.Share >= 0.25 })
	c := report.Results[max(i, 0)]
	name := fmt.Sprintf("%.*s", nameRunesMax, c.Name)
	if c.Kind != otherKind {
		name = c.Kind + " " + name
	}
	if c.Database != "" {
		name += " in database " + c.Database
	}
	return fmt.Sprintf("%s takes %.0f%% of the CPU time", name, 100*c.Share)
}

// loadTracker decides when the load has been high for long enough to justify a profile.
type loadTracker struct {
	highSince  time.Time // zero while the load is low
	profiledAt time.Time
}

// claimProfileIfDue reports whether a profile is due, and if so counts it.
func (t *loadTracker) claimProfileIfDue(now time.Time, usedRatio float64) bool {
	if usedRatio < highLoadRatio {
		t.highSince = time.Time{}
		return false
	}
	if t.highSince.IsZero() {
		t.highSince = now
	}
	if now.Sub(t.highSince).Abs() < highLoadHold || now.Sub(t.profiledAt).Abs() < highLoadInterval {
		return false
	}
	t.profiledAt = now
	return true
}
