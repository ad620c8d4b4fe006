package webhook

import "github.com/rookerydb/rookery/internal/base/hidden"

var (
	RetryAfter = retryAfter
	FailuresIn = failuresIn
	ReasonIn   = reasonIn
)

func Sign(secrets hidden.Source, id, timestamp, body string, names ...string) (string, error) {
	keys, err := keysOf(secrets, names...)
	return signature(keys, id, timestamp, []byte(body)), err
}
