package webhook

import (
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Check rejects a definition that could never work, or that contains a secret. A nil definition is
// valid. Any error is a *state.InvalidCommandError, and quotes no value.
//
// Whether the address is allowed and the secret exists depends on the node and can change, so those
// problems appear in the subscription's status instead.
func Check(w *state.Webhook) error {
	if w == nil {
		return nil
	}
	u, err := url.Parse(w.URL)
	const secretAsNameReason = "is a secret, not the name of one: store the secret first, and give its name here"
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "":
		return &state.InvalidCommandError{
			Field: "Webhook.Url", Reason: "is not an http or https URL: give one such as \"https://example.com/hooks/orders\"",
		}
	case u.User != nil:
		return &state.InvalidCommandError{
			Field: "Webhook.Url",
			Reason: "contains a user name or password, which would be stored unencrypted: set SecretName and " +
				"verify the signature instead",
		}
	case strings.HasPrefix(w.SecretName, secretPrefix):
		return &state.InvalidCommandError{Field: "Webhook.SecretName", Reason: secretAsNameReason}
	case strings.HasPrefix(w.PreviousSecretName, secretPrefix):
		return &state.InvalidCommandError{Field: "Webhook.PreviousSecretName", Reason: secretAsNameReason}
	}
	return nil
}
