package taskapi

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/deploy"
)

var (
	// taskLocalProperties are the properties of a task that belong to one installation, such as
	// staging or production: definition files omit them, and an update preserves them
	// (deploy.Kind.LocalProperties). taskInitialProperties are the local properties that a file may
	// still set when it creates a task (deploy.Kind.CreateOnlyProperties).
	taskLocalProperties   = []string{"TaskId", "Disabled", "MentorNode", "PinToMentorNode", "CreatedAt"}
	taskInitialProperties = []string{"Disabled"}
)

// disableNewTask disables a task that c creates. It is for tasks whose definition contains their
// destination: a copy of a production database must not start writing to the original's
// destinations on its own. toReview names what the user should check before enabling the task.
func disableNewTask(c *deploy.Change, toReview string) {
	if c.Action == deploy.Create {
		c.Desired["Disabled"], c.Note = true, "it starts disabled: check "+toReview+" for this environment, then resume it"
	}
}

// subscriptionFile is the part of a subscriptionState that a definition file contains.
type subscriptionFile struct {
	Name, Query                                  string
	Disabled, Deletes, Delayed                   bool
	OrderBy                                      *string
	Retries                                      int
	VisibilityTimeout, RetryAfter, RetryAfterMax *string
	Webhook                                      *webhookState
	Archived                                     string `json:"ArchivedDataProcessingBehavior,omitempty"`
}

func (d deployment) encodeSubscription(def state.Subscription) []byte {
	s := newSubscriptionState(d.r, subscriptions.Subscription{Subscription: def})
	return state.MustMarshal(subscriptionFile{
		Name: def.Name, Query: s.Query, Deletes: s.Deletes, Delayed: s.Delayed, OrderBy: s.OrderBy, Retries: s.Retries,
		VisibilityTimeout: s.VisibilityTimeout, RetryAfter: s.RetryAfter, RetryAfterMax: s.RetryAfterMax, Webhook: s.Webhook,
		Archived: s.Archived,
	})
}

// redactWebhook hides the path of a webhook's URL in exported files, because the URL may be the
// only credential that the receiver requires. It keeps the URL only if the webhook's requests are
// signed with a secret (SecretName is set) and the URL has neither a query nor user info.
func redactWebhook(o deploy.Object) {
	hook, _ := o["Webhook"].(deploy.Object)
	address, _ := hook["Url"].(string)
	if u, err := url.Parse(address); address != "" && (err != nil || hook["SecretName"] == nil || u.RawQuery != "" || u.User != nil) {
		hook["Url"] = web.WebhookOrigin(address) + redactedPath
	}
}

// parseSubscription parses the definition file of a subscription. A redacted webhook URL is
// replaced with the URL of the existing subscription, provided that both have the same origin.
func (d deployment) parseSubscription(name string, text []byte) (state.Subscription, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return state.Subscription{}, err
	}
	old, exists := d.record.Subscription(name)
	if address, _ := doc.Root().Path("Webhook.Url"); strings.HasSuffix(address.Str(), redactedPath) {
		if old.Webhook == nil || web.WebhookOrigin(old.Webhook.URL)+redactedPath != address.Str() {
			return old, &state.InvalidCommandError{
				Field: "Webhook.Url",
				Reason: "has *** instead of its path, which may be a credential: create the subscription " +
					"here once, with the whole address",
			}
		}
		if doc, err = jsondoc.Set(doc, []string{"Webhook", "Url"}, jsondoc.AppendString(nil, old.Webhook.URL)); err != nil {
			return old, err
		}
	}
	if exists {
		name = old.Name
	}
	return mergeSubscription(doc.Root(), state.Subscription{Name: name})
}

func (d deployment) subscriptionKind() *deploy.Kind {
	ctx := d.r.HTTP.Context()
	return &deploy.Kind{
		Name: "Subscription", Folder: "subscriptions", OmitZero: true, LocalProperties: taskLocalProperties,
		CreateOnlyProperties: taskInitialProperties, Redact: redactWebhook,
		List: func() (list []deploy.Stored, _ error) {
			for _, def := range d.record.Subscriptions {
				list = append(list, deploy.Stored{Name: def.Name, Text: d.encodeSubscription(def)})
			}
			return list, nil
		},
		Normalize: func(name string, text []byte, _ *deploy.Stored) ([]byte, error) {
			def, err := d.parseSubscription(name, text)
			return d.encodeSubscription(def), err
		},
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			if c.Action == deploy.Delete {
				return nil
			}
			def, _ := d.parseSubscription(c.Name, c.Text()) // Normalize has already parsed this text
			if def.Webhook != nil {
				disableNewTask(c, "the address and the secret of its webhook")
			}
			return subscriptions.Check(d.r.DB, def)
		},
		Apply: func(c *deploy.Change) (err error) {
			change := subscriptions.Change{Name: c.Name}
			if c.Action == deploy.Delete {
				_, err = d.subscriptions.Delete(ctx, "", d.record.Name, change.Ref, func(state.Subscription) error { return nil })
				return err
			}
			def, _ := d.parseSubscription(c.Name, c.Text())
			change.Define = func(old state.Subscription) (state.Subscription, error) {
				def.ID, def.Etag = old.ID, old.Etag
				return def, nil
			}
			if c.Action == deploy.Create {
				change.Disabled = new(c.Desired["Disabled"] == true)
			}
			_, err = d.subscriptions.Update(ctx, "", d.record.Name, change, c.Action == deploy.Create)
			return err
		},
	}
}

// backupKind returns the deploy.Kind for the database's own backup tasks. Server-wide tasks belong
// to the cluster and are not included. Its Normalize masks the secrets of a definition (with
// Split), so that the result can be compared with the redacted definitions that List returns.
func (d deployment) backupKind() *deploy.Kind {
	applyChange := func(c *deploy.Change, checkOnly bool) (err error) {
		opts := backups.ChangeOptions{ByOperator: d.r.Caller.May(access.Operate, ""), CheckOnly: checkOnly}
		if c.Action == deploy.Delete {
			_, err = d.backups.Delete(d.r.HTTP.Context(), d.record.Name, taskconfig.Ref{Name: c.Name}, opts)
			return err
		}
		task, _ := backupdef.Parse(c.Text()) // Normalize has already parsed this text
		_, err = d.backups.Put(d.r.HTTP.Context(), d.record.Name, task, opts)
		return err
	}
	return &deploy.Kind{
		Name: "Backup", Folder: "backups", OmitZero: true, LocalProperties: taskLocalProperties,
		List: func() (list []deploy.Stored, _ error) {
			for _, b := range d.record.Backups {
				if !b.ServerWide {
					list = append(list, deploy.Stored{Name: b.Name, Text: state.MustMarshal(backups.RedactedBackup(d.record, b))})
				}
			}
			return list, nil
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			task, err := backupdef.Parse(text)
			if err != nil {
				return nil, err
			}
			task.Definition, _ = task.Split()
			// Only server-wide tasks store this list. With nil, the property would be refused as unknown.
			task.ExcludedDatabases = task.ExcludedDatabases[:0]
			return json.Marshal(task)
		},
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			disableNewTask(c, "its destination and credentials")
			return applyChange(c, true)
		},
		Apply: func(c *deploy.Change) error { return applyChange(c, false) },
	}
}

// ongoingKinds returns a deploy.Kind for each group of ongoing tasks. Each call of ongoingKind
// gives the group's name, the folder of its files, and its task types. "Hub" and "Sink" are the two
// ends of replication with another cluster; a "QueueSink" consumes the messages of a broker.
func (d deployment) ongoingKinds() []*deploy.Kind {
	return []*deploy.Kind{
		d.ongoingKind("Etl", "etl", state.RavenEtlKind, state.SQLEtlKind, state.OlapEtlKind, state.ElasticSearchEtlKind,
			state.EmbeddingsKind, state.QueueEtlKind),
		d.ongoingKind("QueueSink", "queue-sinks", state.QueueSinkKind), d.ongoingKind("Replication", "replications", state.ReplicationKind),
		d.ongoingKind("Hub", "hubs", state.HubKind), d.ongoingKind("Sink", "sinks", state.SinkKind),
	}
}

// ongoingKind returns the kind for ongoing tasks of the given types. If there are several types,
// they must be the ETL types, because ongoing.ETLKind then determines which of them a file defines.
func (d deployment) ongoingKind(name, folder string, types ...string) *deploy.Kind {
	parse := func(text []byte) (_ ongoing.Change, err error) {
		kind := types[0]
		if len(types) > 1 {
			if kind, err = ongoing.ETLKind(d.record, text); err != nil {
				return ongoing.Change{}, err
			}
		}
		return ongoing.Parse(kind, text)
	}
	return &deploy.Kind{
		Name: name, Folder: folder, LocalProperties: taskLocalProperties, CreateOnlyProperties: taskInitialProperties,
		List: func() (list []deploy.Stored, _ error) {
			for _, t := range d.record.Ongoing {
				if slices.Contains(types, t.Kind) && !t.ServerWide {
					list = append(list, deploy.Stored{Name: t.Name, Text: ongoing.TaskJSON(d.record, t)})
				}
			}
			return list, nil
		},
		Normalize: func(_ string, text []byte, _ *deploy.Stored) ([]byte, error) {
			c, err := parse(text)
			if err != nil {
				return nil, err
			}
			return d.ongoing.StoredJSON(d.record, c), nil
		},
		Prepare: func(c *deploy.Change, _ []*deploy.Change) error {
			if c.Action == deploy.Delete {
				return nil
			}
			if other, taken := d.record.OngoingTaskByName(c.Name); taken && c.Old == nil {
				return &state.OngoingConflictError{
					Name: other.Name, Reason: "exists with the type " + other.Kind + ": delete it first, or choose another name",
				}
			}
			change, _ := parse(c.Text()) // Normalize has already parsed this text
			return d.ongoing.Check(d.record, change)
		},
		Apply: func(c *deploy.Change) (err error) {
			if c.Action == deploy.Delete {
				_, err = d.ongoing.Delete(d.r.HTTP.Context(), "", d.record.Name, taskconfig.Ref{Name: c.Name})
				return err
			}
			change, _ := parse(c.Text())
			_, err = d.ongoing.Put(d.r.HTTP.Context(), d.record.Name, change)
			return err
		},
	}
}
