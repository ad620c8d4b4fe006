package webhook

import "github.com/rookerydb/rookery/internal/base/redact"

var (
	RetryAfter = retryAfter
	FailuresIn = failuresIn
	ReasonIn   = reasonIn
)

func Sign(secrets redact.Source, id, timestamp, body string, names ...string) (string, error) {
	keys, err := keysOf(secrets, names...)
	return signature(keys, id, timestamp, []byte(body)), err
}
