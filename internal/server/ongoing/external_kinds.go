package ongoing

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// The properties of a sink's definition that hold secrets.
const (
	SinkCertificateProperty = "CertificateWithPrivateKey"
	sinkPasswordProperty    = "CertificatePassword"
)

func externalReplicationHooks() kindHooks {
	return kindHooks{Check: checkExternalReplication, Run: runExternalReplication, Lag: linkLag, Details: addLinkDetails, AddProperties: addExternalReplicationProperties}
}

func hubHooks() kindHooks {
	return kindHooks{Check: checkHub, Lag: linkLag, Details: addHubDetails, AddProperties: addHubProperties}
}

func sinkHooks() kindHooks {
	return kindHooks{Check: checkSink, Run: runSink, Lag: linkLag, Details: addLinkDetails, AddProperties: addSinkProperties}
}

func checkExternalReplication(bound boundTask, _ state.OngoingTask, change *Change) error {
	_, err := repldef.ParseExternal(change.Definition)
	return cmp.Or(err, bound.checkTLS())
}

func checkHub(bound boundTask, _ state.OngoingTask, change *Change) error {
	hub, err := repldef.ParseHub(change.Definition)
	if err == nil && hub.WithFiltering && bound.service.security == nil {
		return errHubsUnsecured
	}
	return err
}

// checkSink validates a sink. It keeps the stored certificate unless the change includes one; an
// empty certificate removes the stored one. It also rewrites the definition, so that it contains a
// mask for each of the sink's secrets, and no other secret properties.
func checkSink(bound boundTask, old state.OngoingTask, change *Change) error {
	_, err := repldef.ParseSink(change.Definition)
	if err := cmp.Or(err, bound.checkTLS()); err != nil {
		return err
	}
	if _, sent := change.Secrets[SinkCertificateProperty]; !sent {
		if change.Secrets, err = bound.service.taskSecrets(bound.record, old); err != nil {
			return err
		}
	}
	properties := parseProperties(change.Definition)
	for _, name := range taskdef.SecretProperties {
		if delete(properties, name); change.Secrets[SinkCertificateProperty] != "" && change.Secrets[name] != "" {
			properties.set(name, redact.Mask)
		}
	}
	if change.Definition = state.MustMarshal(properties); change.Secrets[SinkCertificateProperty] == "" {
		change.Secrets = nil
		return nil
	}
	_, err = parseSinkCertificate(change.Secrets)
	return err
}

// checkTLS rejects a destination without TLS for an encrypted database. The dialer would reject it
// too, but only when the task runs.
func (bound boundTask) checkTLS() error {
	urls := bound.redactedTarget().URLs
	if i := slices.IndexFunc(urls, func(u string) bool { return !strings.HasPrefix(unicode15.ToLower(u), "https://") }); i >= 0 && bound.record.Encrypted {
		return &kindError{
			FaultKind: fault.Invalid,
			Text:      fmt.Sprintf("database %q is encrypted, and %s does not use TLS: use an https address", bound.record.Name, urls[i]),
		}
	}
	return nil
}

func (bound boundTask) sinkCertificate() (*cert.Pair, error) {
	secrets, err := bound.service.taskSecrets(bound.record, bound.def)
	if err != nil {
		return nil, err
	}
	if secrets[SinkCertificateProperty] == "" { // this happens after a restore, for example
		return nil, &kindError{
			FaultKind: fault.Invalid, Text: "the sink's certificate is not stored here: put the task again with " + SinkCertificateProperty,
		}
	}
	return parseSinkCertificate(secrets)
}

func parseSinkCertificate(secrets map[string]string) (*cert.Pair, error) {
	data, err := base64.StdEncoding.DecodeString(secrets[SinkCertificateProperty])
	if err != nil {
		return nil, &kindError{FaultKind: fault.Invalid, Text: SinkCertificateProperty + " must be a PFX or PEM file in base64"}
	}
	defer clear(data)
	return cert.ParsePair(data, secrets[sinkPasswordProperty], SinkCertificateProperty)
}

// HubJSON is like TaskJSON for a hub, but adds the defaults of properties that the definition
// omits.
func HubJSON(d *state.Database, def state.OngoingTask) []byte {
	properties := parseProperties(TaskJSON(d, def))
	hub, _ := repldef.ParseHub(def.Definition) // validated when the task was put
	properties.set("Mode", hub.Mode)
	properties.set("WithFiltering", hub.WithFiltering)
	properties.set("PreventDeletionsMode", cmp.Or(hub.PreventDeletionsMode, "None"))
	properties.set("DelayReplicationFor", timeSpan(hub.Delay.Duration()))
	return state.MustMarshal(properties)
}

func timeSpan(d time.Duration) timespan.Span { return timespan.Span(d) }
