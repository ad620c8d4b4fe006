package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/rollup"
)

// timeSeriesPolicies rolls up time series, and removes entries that are past their retention time.
var timeSeriesPolicies = Job{
	Name: "TimeSeriesPolicies", Placement: OneNode,
	InvalidConfigMessage: "failed to apply the time series configuration",
	FailureMessage:       "failed to apply time series policies",
	Definitions: FromRecord("TimeSeries", func(o Options, text []byte) (Plan, error) {
		c, err := timeseries.ParseConfiguration(text)
		if err != nil || c.IsIdle() {
			return Plan{}, err
		}
		pass := func(ctx context.Context) (int64, error) {
			now := o.Now()
			done, err := rollup.Apply(ctx, o.ownedDB(), c, now)
			if err == nil && done > 0 && ctx.Err() == nil {
				o.Task.Advance(timePosition(now))
			}
			return done, err
		}
		// The plan has no Lag function, because computing the lag would read all series.
		return Plan{Interval: c.CheckFrequency(), Pass: pass}, nil
	}),
}
