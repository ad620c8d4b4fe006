package monitorapi

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/measure"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// getIOMetrics returns the disk I/O of a database's environments: totals by kind of operation and
// by minute, and the most recent events for each file. With format=file, it returns an export for
// download instead.
func (h *handler) getIOMetrics(r *web.Request) error {
	switch format := r.Params.Get("format"); unicode15.ToLower(format) {
	case "", "json":
		return h.writeIOMetrics(r)
	case "file":
		return h.exportIOMetrics(r)
	default:
		return &web.InvalidError{What: "parameter format", Value: format, Want: "json or file"}
	}
}

// writeIOMetrics appends the I/O metrics of all environments of the database as one JSON object.
// The parameter "pageSize" limits the number of recent events that are listed for each environment.
func (h *handler) writeIOMetrics(r *web.Request) error {
	limit, err := r.IntParam("pageSize", iometrics.EventsMax)
	if err != nil {
		return err
	}
	r.Str(`{"Database":`)
	r.Quote(r.DB.Name())
	r.Str(`,"Node":`)
	r.Quote(h.server.NodeTag())
	r.Str(`,"Environments":[`)
	for i, env := range r.DB.Environments() {
		r.Comma(i)
		if err := writeEnvironmentIO(r, env, limit); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// writeEnvironmentIO appends the I/O metrics of one environment, with at most limit of its most
// recent events.
func writeEnvironmentIO(r *web.Request, env database.Environment, limit int) error {
	last := env.IO.Last()
	events, _ := env.IO.Since(last-min(last, uint64(limit)), limit, nil)
	writeEnvironmentHead(r.Response, env)
	r.Str(`,"Path":`)
	r.Quote(env.Dir)
	r.Str(`,"LastSequence":`)
	r.Int(int64(last))
	writeDuration(r.Response, `,"SlowAfter":`, env.IO.SlowAfter())
	writeIOTotals(r.Response, env.IO.Totals())
	writeIOMinutes(r.Response, env.IO.Minutes())
	writeIORunning(r.Response, env.IO.Running())
	r.Str(`,"Slow":`)
	writeIOEvents(r.Response, env.IO.Slow())
	r.Str(`,"Files":[`)
	for i, fileEvents := range groupByFile(events) {
		r.Comma(i)
		r.Str(`{"File":`)
		r.Quote(fileEvents[0].File)
		r.Str(`,"Recent":`)
		writeIOEvents(r.Response, fileEvents)
		r.Str(`}`)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

// writeEnvironmentHead opens a JSON object with the name and type of env. The caller must close it.
func writeEnvironmentHead(r *web.Response, env database.Environment) {
	r.Str(`{"Name":`)
	r.Quote(env.Name)
	r.Str(`,"Type":`)
	r.Quote(env.Type)
}

// groupByFile groups events by file, in order of each file's first event.
func groupByFile(events []iometrics.Event) [][]iometrics.Event {
	fileIndex := map[string]int{}
	var files [][]iometrics.Event
	for _, e := range events {
		i, ok := fileIndex[e.File]
		if !ok {
			i = len(files)
			fileIndex[e.File] = i
			files = append(files, nil)
		}
		files[i] = append(files[i], e)
	}
	return files
}

// writeIOEvents appends events as a JSON array.
func writeIOEvents(r *web.Response, events []iometrics.Event) {
	r.Str(`[`)
	for i, e := range events {
		r.Comma(i)
		r.Buf = iometrics.AppendEvent(r.Buf, e)
	}
	r.Str(`]`)
}

// writeIOTotals appends a comma and the property Totals, which contains the statistics of each kind
// of disk operation since the environment was opened. Failed and Slow are operation counts.
func writeIOTotals(r *web.Response, list []iometrics.Totals) {
	r.Str(`,"Totals":[`)
	for i, t := range list {
		r.Comma(i)
		r.Str(`{"Type":`)
		r.Quote(t.Kind.String())
		r.IntField(`,"Count":`, int64(t.Count))
		r.IntField(`,"Failed":`, int64(t.Failed))
		r.IntField(`,"Slow":`, int64(t.Slow))
		r.IntField(`,"Size":`, t.Bytes)
		writeDurations(r, t.Time, t.Longest, t.Count)
		writeHistogram(r, &t.Histogram)
		r.Str(`}`)
	}
	r.Str(`]`)
}

// writeDurations appends the sum, the average and the maximum of count durations, in milliseconds.
func writeDurations(r *web.Response, sum, longest time.Duration, count uint64) {
	writeDuration(r, `,"Duration":`, sum)
	writeDuration(r, `,"AverageDuration":`, sum/time.Duration(cmp.Or(count, 1)))
	writeDuration(r, `,"MaxDuration":`, longest)
}

// writeHistogram appends the non-empty buckets of h, each with its upper bound in milliseconds as
// the property Below. It merges the buckets whose bounds iometrics.RoundUp makes equal.
func writeHistogram(r *web.Response, h *measure.Distribution) {
	r.Str(`,"Histogram":[`)
	first := true
	bound := func(bucket int) time.Duration {
		return iometrics.RoundUp(time.Duration(measure.UpperBound(bucket) * float64(time.Second)))
	}
	var n uint64
	for i, count := range &h.Counts {
		n += count
		if n == 0 || i+1 < measure.Buckets && bound(i+1) == bound(i) {
			continue
		}
		if !first {
			r.Str(`,`)
		}
		first = false
		writeDuration(r, `{"Below":`, bound(i))
		r.IntField(`,"Count":`, int64(n))
		r.Str(`}`)
		n = 0
	}
	r.Str(`]`)
}

// writeIOMinutes appends a comma and the property History, which contains the statistics of each
// kind of disk operation for each recent minute.
func writeIOMinutes(r *web.Response, list []iometrics.Minute) {
	r.Str(`,"History":[`)
	for i, m := range list {
		r.Comma(i)
		r.Str(`{"Type":`)
		r.Quote(m.Kind.String())
		writeTime(r, `,"Start":`, m.Start)
		writeTime(r, `,"End":`, m.Start.Add(time.Minute))
		r.IntField(`,"Count":`, int64(m.Count))
		r.IntField(`,"Size":`, m.Bytes)
		writeDurations(r, m.Time, m.Longest, m.Count)
		r.Str(`}`)
	}
	r.Str(`]`)
}

// writeIORunning appends a comma and the property Running, which lists the disk operations that
// have started but not finished.
func writeIORunning(r *web.Response, list []iometrics.Running) {
	r.Str(`,"Running":[`)
	for i, op := range list {
		r.Comma(i)
		r.Str(`{"Type":`)
		r.Quote(op.Kind.String())
		r.Str(`,"File":`)
		r.Quote(op.File)
		writeTime(r, `,"Start":`, op.Start)
		r.IntField(`,"Size":`, op.Bytes)
		r.Str(`,"Slow":`)
		r.Bool(op.Slow)
		r.Str(`}`)
	}
	r.Str(`]`)
}

// exportIOMetrics responds with an export file in the format of docs/internals/format/iometrics.md.
func (h *handler) exportIOMetrics(r *web.Request) error {
	now := h.now().UTC()
	r.ContentType = "application/x-ndjson"
	r.SetHeader("Content-Disposition", `attachment; filename="io-metrics-`+now.Format("20060102T150405Z")+`.ndjson"`)
	r.Buf = iometrics.AppendHead(r.Buf, iometrics.Export{Database: r.DB.Name(), Node: h.server.NodeTag(), Taken: now})
	count := 0
	for _, env := range r.DB.Environments() {
		events, lost := env.IO.Since(0, iometrics.EventsMax, nil)
		r.Buf = iometrics.AppendEnvironment(r.Buf, iometrics.Environment{Name: env.Name, Type: env.Type, Path: env.Dir, Lost: lost})
		for _, e := range events {
			r.Buf = append(iometrics.AppendEvent(r.Buf, e), '\n')
			if err := r.FlushIfFull(); err != nil {
				return err
			}
		}
		count += len(events)
	}
	r.Buf = iometrics.AppendEnd(r.Buf, count)
	return nil
}

// writeDuration appends prefix, which is literal JSON such as `,"Age":`, and d in milliseconds.
func writeDuration(r *web.Response, prefix string, d time.Duration) {
	r.Str(prefix)
	r.Buf = iometrics.AppendMilliseconds(r.Buf, d)
}

// writeTime appends prefix, which is literal JSON such as `,"Start":`, and t in UTC.
func writeTime(r *web.Response, prefix string, t time.Time) {
	r.Str(prefix)
	r.Buf = iometrics.AppendTime(r.Buf, t)
}
