package task

import (
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// subscriptionFlags lists the flags of "subscription create" and "subscription update". Each entry
// has the name of the flag, the JSON property that it sets, a zero value whose type determines the
// type of the flag, and the help text. Flags that begin with "webhook" set properties of the
// webhook.
//
// In the API, MentorNode is the preferred node of a task, and is unrelated to the mentor of a
// replica.
var subscriptionFlags = []struct {
	name, property string
	zero           any
	usage          string
}{
	{"from", "ChangeVector", "", fromUsage},
	{"deletes", "Deletes", false, "also deliver deletes"},
	{"order-by", "OrderBy", "", "`path` of the ordering key: documents with the same key are handled one after the other"},
	{"visibility-timeout", "VisibilityTimeout", time.Duration(0), "how long a worker may keep a batch before others get it"},
	{"retries", "Retries", 0, "failed deliveries after which a document is a dead letter"},
	{"retry-after", "RetryAfter", time.Duration(0), "first pause before a retry; it doubles (default 1s)"},
	{"retry-after-max", "RetryAfterMax", time.Duration(0), "longest pause before a retry (default 15m)"},
	{"delayed", "Delayed", false, "hold back documents until their @refresh time"},
	{"archived", "ArchivedDataProcessingBehavior", "", "`behavior` for archived documents: ExcludeArchived, IncludeArchived or ArchivedOnly"},
	{"node", "MentorNode", "", "`tag` of the preferred node"},
	{"pin", "PinToMentorNode", false, "never run on another node than the preferred one"},
	{"webhook", "Url", "", "`URL` that the server posts the documents to; empty removes it"},
	{"webhook-secret", "SecretName", "", "`name` of the secret that signs the requests; see rookery secret"},
	{"webhook-previous-secret", "PreviousSecretName", "", "`name` of a secret that also signs them while you change secrets"},
	{"webhook-max-docs", "MaxDocs", 0, "maximum number of documents in one request"},
	{"webhook-timeout", "Timeout", time.Duration(0), "timeout of one request"},
}

func withSubscriptionFlags(cmd *cobra.Command) *cobra.Command {
	for _, f := range subscriptionFlags {
		switch f.zero.(type) {
		case bool:
			cmd.Flags().Bool(f.name, false, f.usage)
		case int:
			cmd.Flags().Int(f.name, 0, f.usage)
		case time.Duration:
			cmd.Flags().Duration(f.name, 0, f.usage)
		default:
			cmd.Flags().String(f.name, "", f.usage)
		}
	}
	return cmd
}

// definitionFromFlags returns the properties of the subscription and of its webhook for the flags
// that the user set.
func definitionFromFlags(cmd *cobra.Command) (definition, webhook map[string]any, err error) {
	definition, webhook = map[string]any{}, map[string]any{}
	for _, f := range subscriptionFlags {
		if !cmd.Flags().Changed(f.name) {
			continue
		}
		dest := definition
		if strings.HasPrefix(f.name, "webhook") {
			dest = webhook
		}
		if dest[f.property], err = subscriptionFlagValue(cmd, f.name, f.zero); err != nil {
			return nil, nil, err
		}
	}
	return definition, webhook, nil
}

// subscriptionFlagValue returns the value of a flag in the form that the API expects. The type of
// zero is the type of the flag, as in subscriptionFlags.
func subscriptionFlagValue(cmd *cobra.Command, name string, zero any) (any, error) {
	switch zero.(type) {
	case bool:
		return cmd.Flags().GetBool(name)
	case int:
		return cmd.Flags().GetInt(name)
	case time.Duration:
		d, err := cmd.Flags().GetDuration(name)
		if d < 0 {
			err = cli.Usagef("--%s must not be negative: expected a duration such as 30s", name)
		}
		return cli.FormatTimeSpan(d), err
	}
	text, err := cmd.Flags().GetString(name)
	if name == "from" {
		text = parseStartPosition(text)
	}
	return text, err
}

func newSubscriptionCreateCommand() *cobra.Command {
	return cli.Requires(access.WriteDatabase, "PUT /databases/{db}/subscriptions",
		withSubscriptionFlags(cli.DatabaseCommand("create URL/DATABASE NAME QUERY", "Create a subscription", cobra.ExactArgs(3),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				definition, webhook, err := definitionFromFlags(cmd)
				if err != nil {
					return err
				}
				if definition["Name"], definition["Query"] = args[0], args[1]; len(webhook) > 0 {
					definition["Webhook"] = webhook
				}
				var resp struct{ Name string }
				err = db.SendJSON(cmd.Context(), http.MethodPut, "/subscriptions", nil, definition, &resp)
				return cli.PrintIfOK(cmd, err, "Subscription %q created.", resp.Name)
			})))
}

func newSubscriptionUpdateCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("update URL/DATABASE NAME [QUERY]",
		"Change the query, options or position of a subscription", cobra.RangeArgs(2, 3), updateSubscription)
	cmd.Long = cmd.Short + ". What you don't pass stays as it is. Turn an option off with a value such as --retries=0 or --deletes=false."
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/subscriptions/update",
		withSubscriptionFlags(cmd))
}

// updateSubscription runs "subscription update"; args holds NAME and optionally QUERY. It sends
// only the properties whose flags are set. An explicitly empty --webhook is sent as an empty
// object, which removes the webhook.
func updateSubscription(cmd *cobra.Command, db cli.Remote, args []string) error {
	definition, webhook, err := definitionFromFlags(cmd)
	switch {
	case err != nil:
		return err
	case len(args) == 2:
		definition["Query"] = args[1]
	case len(definition)+len(webhook) == 0:
		return cli.Usagef("nothing to change: pass a query or a flag")
	}
	definition["Name"] = args[0]
	if webhook["Url"] == "" {
		definition["Webhook"] = struct{}{}
	} else if len(webhook) > 0 {
		// Merge with the current settings, because the server replaces a webhook as a whole.
		var current struct{ Webhook map[string]any }
		if err := db.Get(cmd.Context(), "/subscriptions/state", url.Values{"name": args[:1]}, &current); err != nil {
			return err
		}
		merged := map[string]any{}
		maps.Copy(merged, current.Webhook)
		maps.Copy(merged, webhook)
		definition["Webhook"] = merged
	}
	err = db.SendJSON(cmd.Context(), http.MethodPost, "/subscriptions/update", nil, definition, nil)
	if remoteErr, ok := errors.AsType[*cli.RemoteError](err); ok && remoteErr.StatusCode == http.StatusNotModified {
		return cli.PrintIfOK(cmd, nil, "Subscription %q is unchanged.", args[0])
	}
	return cli.PrintIfOK(cmd, err, "Subscription %q updated.", args[0])
}
