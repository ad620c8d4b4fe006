package subscription

// Traceparent returns the traceparent header for a message with the given items: the span of the
// first item whose commit was sampled, or "".
func Traceparent(items []Item) string {
	for i := range items {
		if span := items[i].Span; span != nil {
			return span.Context().Traceparent()
		}
	}
	return ""
}

// endSpans ends the spans of a delivery that has an outcome.
func (d *delivery) endSpans(subscriptionName string) {
	for i := range d.batch.Items {
		item := &d.batch.Items[i]
		if item.Span == nil {
			continue
		}
		if d.outcome != acknowledged {
			item.Span.Fail("unacknowledged")
		} else if _, failed := d.failed[foldID(item.ID)]; failed {
			item.Span.Fail("rejected")
		}
	}
	d.spans.SetString("rookery.task", subscriptionName)
	d.spans.End(nil)
}
