package webhook

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// parseFailures parses the Failed property of a 2xx response, in which a receiver lists the
// documents that it could not process:
//
//	{"Failed": [{"Id": "orders/1", "Error": "no stock", "RetryAfter": "00:01:00"}]}
//
// Receivers that do not know this property may respond with anything, so a body without such an
// array means that nothing has failed. A list that cannot be understood is an error, though,
// because ignoring it would acknowledge documents that have failed.
func parseFailures(body []byte, sent []subscription.Item) ([]subscription.Failure, error) {
	body = bytes.TrimSpace(body)
	if !bytes.HasPrefix(body, []byte("{")) || !bytes.Contains(body, []byte(`"Failed"`)) {
		return nil, nil
	}
	doc, err := jsondoc.Parse(body)
	if err != nil {
		return nil, fmt.Errorf("the response mentions Failed, but is not JSON of at most %d bytes", responseBytesMax)
	}
	list, ok := doc.Root().Field("Failed")
	if !ok || list.Kind() != jsondoc.Array {
		return nil, nil
	}
	sentIDs := make(map[string]string, len(sent))
	for i := range sent {
		sentIDs[string(docstore.FoldCase(sent[i].ID))] = sent[i].ID
	}
	var failed []subscription.Failure
	for item := range list.Items() {
		id, ok := sentIDs[string(docstore.FoldCase(stringField(item, "Id")))]
		if !ok {
			return nil, errors.New(`each entry of Failed must be {"Id": …, "Error": …} with the ID of a document in the request`)
		}
		// A missing or invalid RetryAfter gives the delay 0, which selects the subscription's
		// backoff.
		delay, _ := timespan.Parse(stringField(item, "RetryAfter"))
		delay = min(delay, documentRetryAfterMax)
		failed = append(failed, subscription.Failure{
			ID: id, Error: cmp.Or(stringField(item, "Error"), "the receiver reported a failure"), RetryAfter: delay,
		})
	}
	return failed, nil
}

// parseErrorMessage returns the Error property of a response, or "" if the body has none.
func parseErrorMessage(body []byte) string {
	if !bytes.Contains(body, []byte(`"Error"`)) {
		return ""
	}
	doc, err := jsondoc.Parse(body)
	if err != nil {
		return ""
	}
	return stringField(doc.Root(), "Error")
}

func stringField(object jsondoc.Value, name string) string {
	if v, ok := object.Field(name); ok && v.Kind() == jsondoc.String {
		return v.Str()
	}
	return ""
}

// parseRetryAfter returns the delay that a Retry-After header requests, up to retryAfterMax.
func parseRetryAfter(header string, now time.Time) time.Duration {
	return min(retry.ParseAfterHeader(header, now), retryAfterMax)
}
