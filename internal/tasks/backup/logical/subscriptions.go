package logical

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
)

// subscriptionExporter exports subscription definitions in the format that an import reads. It
// omits their positions, which are meaningless after an import; a restore takes them from the
// cluster data.
type subscriptionExporter struct{ cluster clusterdata.Cluster }

// All yields the definition of each subscription as JSON.
func (s subscriptionExporter) All(context.Context) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		record, err := s.cluster.Record()
		if err != nil {
			yield(nil, err)
			return
		}
		for _, def := range record.Subscriptions {
			item := map[string]any{
				"SubscriptionId": def.PublicID(), "SubscriptionName": def.Name, "Query": def.Query, "Disabled": record.Task(def.Task()).Paused,
				"Deletes": def.Deletes, "Delayed": def.Delayed, "OrderBy": def.OrderBy, "Retries": def.Retries,
				"VisibilityTimeout": formatTimeSpan(def.VisibilityTimeout), "RetryAfter": formatTimeSpan(def.RetryAfter),
				"RetryAfterMax": formatTimeSpan(def.RetryAfterMax),
			}
			if def.Archived != "" {
				item["ArchivedDataProcessingBehavior"] = def.Archived
			}
			if w := def.Webhook; w != nil {
				item["Webhook"] = map[string]any{
					"Url": w.URL, "SecretName": w.SecretName, "PreviousSecretName": w.PreviousSecretName,
					"MaxDocs": w.MaxDocs, "Timeout": formatTimeSpan(w.Timeout),
				}
			}
			if !yield(state.MustMarshal(item), nil) {
				return
			}
		}
	}
}

// Put always fails, because a backup only reads subscriptions.
func (subscriptionExporter) Put(context.Context, jsondoc.Value) ([]string, error) {
	return nil, errors.ErrUnsupported
}

// formatTimeSpan formats a duration as d.hh:mm:ss.fffffff, and returns nil for 0.
func formatTimeSpan(d time.Duration) *string {
	if d == 0 {
		return nil
	}
	return new(timespan.FormatFull(d))
}
