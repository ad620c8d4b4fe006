package connection

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Secrets holds the secrets of a connection string, exactly as written in it. The key is the path
// of the property that holds the secret, such as "Authentication.Basic.Password" or
// "ConnectionString.pwd".
type Secrets = map[string]string

// A secretMapper returns the replacement for a secret.
type secretMapper func(property, value string) string

// Split returns a copy of c in which each secret is replaced by redact.Mask, and the secrets.
func (c String) Split() (String, Secrets) {
	secrets := Secrets{}
	return c.mapSecrets(func(property, value string) string {
		secrets[property] = value
		return redact.Mask
	}), secrets
}

// Join undoes Split. It returns an error of kind fault.Invalid if a secret is missing from secrets.
func (c String) Join(secrets Secrets) (complete String, err error) {
	complete = c.mapSecrets(func(property, _ string) string {
		if secrets[property] == "" {
			err = cmp.Or(err, Invalidf("%s of %q is not stored: put the connection string again", property, c.Name))
		}
		return secrets[property]
	})
	return complete, err
}

// HasMasks reports whether c has a mask in place of any secret.
func (c String) HasMasks() bool {
	_, secrets := c.Split()
	return slices.ContainsFunc(slices.Collect(maps.Values(secrets)), isMask)
}

// isMask reports whether value is redact.Mask, with or without the quotes of the ADO.NET syntax.
func isMask(value string) bool {
	return value == redact.Mask || value == `"`+redact.Mask+`"` || value == "'"+redact.Mask+"'"
}

// WithSecretsOf returns c with each redact.Mask replaced by the stored secret. It is for a
// connection string that a client has read, changed and sent back. The arguments are the two
// results of Split for the stored connection string. A secret is restored only for the same server
// and account, so that a user with permission to edit a string cannot send its password elsewhere.
func (c String) WithSecretsOf(old String, secrets Secrets) (complete String, err error) {
	if c.Type == Olap {
		old = old.mapSecrets(func(property, _ string) string { return secrets[property] })
		c.Settings, err = c.Settings.WithSecretsOf(old.Settings)
		return c, err
	}
	sameRecipient := c.recipient() == old.recipient() && !c.changesRecipientSecrets(secrets)
	complete = c.mapSecrets(func(property, value string) string {
		switch {
		case !isMask(value):
			return value
		case secrets[property] == "":
			err = cmp.Or(err, Invalidf("%s is %s, which is only a placeholder for a stored secret: send the secret itself", property, redact.Mask))
		case !sameRecipient:
			err = cmp.Or(err, Invalidf("%s is %s, but the server, the account or the TLS settings have changed: send the secret itself",
				property, redact.Mask))
		}
		return secrets[property]
	})
	if err != nil {
		return String{}, err
	}
	return complete, nil
}

// nonRoutingKeys are the keys of SQL connection strings that do not affect which server receives
// the password. Any other key may affect it with some provider.
var nonRoutingKeys = strings.Fields(`database db initialcatalog searchpath applicationname timeout connecttimeout connectiontimeout commandtimeout defaultcommandtimeout
	pooling minpoolsize maxpoolsize minimumpoolsize maximumpoolsize keepalive`)

// recipient returns an encoding of all settings that determine which server and account receive the
// secrets of c.
func (c String) recipient() string {
	c, _ = c.Split()
	parts := []any{c.Type, slices.Sorted(slices.Values(c.URLs)), c.Authority, c.Nodes, c.sqlDriver(), c.BrokerType, c.RabbitMQ, c.EmbeddingsURL()}
	if pairs, err := Pairs(c.ConnectionString); err == nil && !isURL(c.ConnectionString) {
		for _, p := range pairs {
			if !isSecretName(p.Key) && !slices.Contains(nonRoutingKeys, p.Name()) {
				parts = append(parts, p.Name(), p.Value)
			}
		}
	} else {
		parts = append(parts, c.ConnectionString, c.FactoryName)
	}
	if k := c.Kafka; k != nil {
		options := maps.Clone(k.ConnectionOptions)
		maps.DeleteFunc(options, func(key, _ string) bool {
			return isSecretName(key) || !containsAnyFold(key, "ssl", "sasl", "security", "bootstrap", "broker")
		})
		parts = append(parts, k.BootstrapServers, fmt.Sprintf("%q", options))
	}
	text, _ := json.Marshal(parts) // cannot fail for strings
	return string(text)
}

// changesRecipientSecrets reports whether c changes an Elasticsearch secret that also determines
// the recipient. String.recipient cannot see such a change, because it masks secrets. One such
// secret is the list of trusted CAs. The other is the password in a node's URL, which may hide
// another host: in https://u:@other/@es, splitURL takes "@other/" for the password, but net/url
// connects to "other".
func (c String) changesRecipientSecrets(stored Secrets) bool {
	_, sent := c.Split()
	return slices.ContainsFunc(slices.Concat(slices.Collect(maps.Keys(sent)), slices.Collect(maps.Keys(stored))), func(property string) bool {
		affectsRecipient := strings.HasPrefix(property, "Nodes[") || strings.HasPrefix(property, "Authentication.Certificate.")
		return affectsRecipient && !isMask(sent[property]) && sent[property] != stored[property]
	})
}

// isSecretName reports whether a key names a secret. It matches substrings, since each provider has
// its own keys. Callers therefore also use it to test whether a longer text contains such a key.
func isSecretName(key string) bool {
	return containsAnyFold(key, "password", "pwd", "psw", "passphrase", "secret", "accountkey", "accesskey", "apikey",
		"key.pem", "jaas", "oauthbearer.config") ||
		strings.HasSuffix(unicode15.ToLower(key), "token") || strings.EqualFold(key, "pass") || strings.EqualFold(key, "ssl_key")
}

// containsAnyFold reports whether text contains any of words, which must be in lower case. It
// ignores the case of text and the spaces in it.
func containsAnyFold(text string, words ...string) bool {
	text = unicode15.ToLower(strings.ReplaceAll(text, " ", ""))
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// mapSecrets returns a copy of c in which each non-empty secret is replaced by the result of
// replace. In a string that Split has masked, it finds the masks in the same places, and passes
// them to replace. Each secret gets a unique property name: a repeated name gets a suffix such as "
// (2)".
func (c String) mapSecrets(replace secretMapper) String {
	seen := map[string]int{}
	visit := func(property, value string) string {
		if value == "" {
			return ""
		}
		if seen[property]++; seen[property] > 1 {
			property = fmt.Sprintf("%s (%d)", property, seen[property])
		}
		return replace(property, value)
	}
	c.APIKey, c.Certificate = visit("ApiKey", c.APIKey), visit("Certificate", c.Certificate)
	c.ConnectionString = mapSQLSecrets(c.ConnectionString, visit)
	c.Settings = mapTargetSecrets(c.Settings, visit)
	c.ElasticSettings = c.ElasticSettings.mapSecrets(visit)
	c.AISettings = c.AISettings.mapSecrets(visit)
	c.QueueSettings = c.QueueSettings.mapSecrets(visit)
	return c
}

func mapTargetSecrets(s objstore.Settings, replace secretMapper) objstore.Settings {
	s, _ = s.MapSecrets(func(property, value string) (string, error) { return replace(property, value), nil })
	return s
}

// mapSQLSecrets replaces the secrets in an SQL connection string, which may be a URL or in ADO.NET
// syntax, and leaves all other bytes as they are. The value of a pair is passed to replace with its
// quotes.
func mapSQLSecrets(text string, replace secretMapper) string {
	const property = "ConnectionString"
	if isURL(text) && !strings.Contains(text, ";") {
		return mapURLSecrets(property, text, replace)
	}
	pairs, err := Pairs(text)
	// Mask the whole text if the secret in it cannot be located.
	if err != nil || isURL(text) || slices.ContainsFunc(pairs, mayEmbedSecret) {
		return replace(property, text)
	}
	var out strings.Builder
	pos := 0
	for _, p := range pairs {
		if p.Value != "" && isSecretName(p.Key) {
			out.WriteString(text[pos:p.from] + replace(property+"."+p.Name(), text[p.from:p.to]))
			pos = p.to
		}
	}
	return out.String() + text[pos:]
}

// mayEmbedSecret reports whether p comes from a string in another syntax that happens to contain
// "=", such as user:password@host/db?tls=true, or host=db password=secret.
func mayEmbedSecret(p Pair) bool {
	hasNestedSecret := strings.Contains(p.Value, "=") && isSecretName(p.Value) || isURL(p.Value) && splitURL(p.Value).password != ""
	return strings.ContainsAny(p.Key, ":/@") || hasNestedSecret && !isSecretName(p.Key)
}

func (s ElasticSettings) mapSecrets(replace secretMapper) ElasticSettings {
	s.Nodes = slices.Clone(s.Nodes)
	for i, node := range s.Nodes {
		s.Nodes[i] = mapURLSecrets(fmt.Sprintf("Nodes[%d]", i), node, replace)
	}
	if s.Authentication == nil {
		return s
	}
	a := *s.Authentication
	if k := a.APIKey; k != nil {
		a.APIKey = &ElasticAPIKey{
			ID: k.ID, Key: replace("Authentication.ApiKey.ApiKey", k.Key), Encoded: replace("Authentication.ApiKey.EncodedApiKey", k.Encoded),
		}
	}
	if b := a.Basic; b != nil {
		a.Basic = &ElasticBasic{Username: b.Username, Password: replace("Authentication.Basic.Password", b.Password)}
	}
	if a.Certificate != nil {
		list := slices.Clone(a.Certificate.CertificatesBase64)
		for i := range list {
			list[i] = replace(fmt.Sprintf("Authentication.Certificate.CertificatesBase64[%d]", i), list[i])
		}
		a.Certificate = &ElasticCertificate{CertificatesBase64: list}
	}
	s.Authentication = &a
	return s
}

// mapSecrets is like String.mapSecrets for the settings of a broker. A Kafka option is a secret if
// its name suggests one, or if its value contains a private key. Once masked, the second kind can
// be recognized only by the mask, so an option whose value is redact.Mask counts as a secret too.
func (s QueueSettings) mapSecrets(replace secretMapper) QueueSettings {
	if s.RabbitMQ != nil {
		s.RabbitMQ = &RabbitMQSettings{
			ConnectionString: mapURLSecrets("RabbitMqConnectionSettings.ConnectionString", s.RabbitMQ.ConnectionString, replace),
		}
	}
	if s.Kafka != nil {
		s.Kafka = new(*s.Kafka)
		options := maps.Clone(s.Kafka.ConnectionOptions)
		for _, key := range slices.Sorted(maps.Keys(options)) {
			if isSecretName(key) || options[key] == redact.Mask || strings.Contains(options[key], "PRIVATE KEY") {
				options[key] = replace("KafkaConnectionSettings.ConnectionOptions."+key, options[key])
			}
		}
		s.Kafka.ConnectionOptions = options
	}
	return s
}
