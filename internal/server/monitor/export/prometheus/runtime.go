package prometheus

import (
	"runtime"
	"runtime/debug"
	runtimemetrics "runtime/metrics"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/rookerydb/rookery/internal/server/monitor/export"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// runtimeFamilies returns the metrics of the Go runtime, with the names that the Prometheus client
// library gives them. Unlike runtime.ReadMemStats, it does not stop the world.
func runtimeFamilies() []export.Family {
	class := func(name string) float64 { return readRuntime("/memory/classes/" + name + ":bytes") }
	objects, released, stacks := class("heap/objects"), class("heap/released"), class("heap/stacks")
	inUse, idle := objects+class("heap/unused"), released+class("heap/free")
	tiny := readRuntime("/gc/heap/tiny/allocs:objects")
	threads, _ := runtime.ThreadCreateProfile(nil)
	info := gauge("info", "Always 1. The label is the version of Go.", 1)
	info.Labels = []string{"version"}
	info.Series[0].Labels[0] = runtime.Version()
	return []export.Family{
		info,
		gauge("goroutines", "Number of goroutines.", float64(runtime.NumGoroutine())),
		gauge("threads", "Number of operating system threads.", float64(threads)),
		gauge("sched_gomaxprocs_threads", "The value of GOMAXPROCS.", readRuntime("/sched/gomaxprocs:threads")),
		gauge("gc_gogc_percent", "The value of GOGC.", readRuntime("/gc/gogc:percent")),
		gauge("gc_gomemlimit_bytes", "The value of GOMEMLIMIT.", readRuntime("/gc/gomemlimit:bytes")),
		gauge("memstats_alloc_bytes", "Size of all heap objects.", objects),
		counter("memstats_alloc_bytes_total", "Bytes allocated on the heap.", readRuntime("/gc/heap/allocs:bytes")),
		counter("memstats_mallocs_total", "Heap objects allocated.", readRuntime("/gc/heap/allocs:objects")+tiny),
		counter("memstats_frees_total", "Heap objects freed.", readRuntime("/gc/heap/frees:objects")+tiny),
		gauge("memstats_heap_alloc_bytes", "Size of all heap objects.", objects),
		gauge("memstats_heap_inuse_bytes", "Heap spans that are in use.", inUse),
		gauge("memstats_heap_idle_bytes", "Heap spans that are not in use.", idle),
		gauge("memstats_heap_released_bytes", "Heap returned to the operating system.", released),
		gauge("memstats_heap_sys_bytes", "Heap obtained from the operating system.", inUse+idle),
		gauge("memstats_heap_objects", "Number of heap objects.", readRuntime("/gc/heap/objects:objects")),
		gauge("memstats_next_gc_bytes", "Target heap size of the next collection.", readRuntime("/gc/heap/goal:bytes")),
		gauge("memstats_stack_inuse_bytes", "Stacks of goroutines.", stacks),
		gauge("memstats_stack_sys_bytes", "Stacks of goroutines and threads.", stacks+class("os-stacks")),
		gauge("memstats_gc_sys_bytes", "Metadata of the garbage collector.", class("metadata/other")),
		gauge("memstats_sys_bytes", "Memory obtained from the operating system.", class("total")),
	}
}

// readRuntime returns an integer metric of package runtime/metrics.
func readRuntime(name string) float64 {
	samples := []runtimemetrics.Sample{{Name: name}}
	runtimemetrics.Read(samples)
	return float64(samples[0].Value.Uint64())
}

// gcPauses returns the summary go_gc_duration_seconds.
func gcPauses() *dto.MetricFamily {
	const quartiles = 4
	stats := debug.GCStats{PauseQuantiles: make([]time.Duration, quartiles+1)}
	debug.ReadGCStats(&stats)
	summary := &dto.Summary{SampleCount: new(uint64(stats.NumGC)), SampleSum: new(stats.PauseTotal.Seconds())}
	for i, pause := range stats.PauseQuantiles {
		quantile := &dto.Quantile{Quantile: new(float64(i) / quartiles), Value: new(pause.Seconds())}
		summary.Quantile = append(summary.Quantile, quantile)
	}
	return &dto.MetricFamily{
		Name:   new("go_gc_duration_seconds"),
		Help:   new("Time for which a garbage collection pauses the program."),
		Type:   new(dto.MetricType_SUMMARY),
		Metric: []*dto.Metric{{Summary: summary}},
	}
}

func gauge(name metrics.Name, help string, value float64) export.Family {
	return export.Family{
		Name: name, Type: metrics.Gauge, Help: help,
		Series: []metrics.Series{{Value: value}},
	}
}

func counter(name metrics.Name, help string, value float64) export.Family {
	f := gauge(name, help, value)
	f.Type = metrics.Counter
	return f
}
