package webhook

import "github.com/rookerydb/rookery/internal/base/redact"

var (
	ParseRetryAfter   = parseRetryAfter
	ParseFailures     = parseFailures
	ParseErrorMessage = parseErrorMessage
)

// Sign returns the value of the webhook-signature header for a message, signed with the named
// secrets.
func Sign(secrets redact.Source, id, timestamp, body string, names ...string) (string, error) {
	keys, err := loadSigningKeys(secrets, names...)
	return signature(keys, id, timestamp, []byte(body)), err
}
