package connection

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Secrets are those of a connection string as they are written in it, by the names of their properties.
type Secrets = map[string]string

// visitor returns what is to stand in the place of a secret.
type visitor func(property, value string) string

// Split returns c with hidden.Mask in the place of each secret, and those.
func (c String) Split() (String, Secrets) {
	secrets := Secrets{}
	return c.mapSecrets(func(property, value string) string {
		secrets[property] = value
		return hidden.Mask
	}), secrets
}

// Join undoes Split. A secret that is not there is an error of kind fault.Invalid.
func (c String) Join(secrets Secrets) (whole String, err error) {
	whole = c.mapSecrets(func(property, _ string) string {
		if secrets[property] == "" {
			err = cmp.Or(err, Invalidf("%s of %q is not stored: put the connection string again", property, c.Name))
		}
		return secrets[property]
	})
	return whole, err
}

// HasMasks tells whether c stands for secrets that it does not have.
func (c String) HasMasks() bool {
	_, secrets := c.Split()
	return slices.ContainsFunc(slices.Collect(maps.Values(secrets)), isMask)
}

func isMask(value string) bool {
	return value == hidden.Mask || value == `"`+hidden.Mask+`"` || value == "'"+hidden.Mask+"'"
}

// WithSecretsOf returns c, which was read, changed and sent back, with the secrets of the stored string where it has hidden.Mask. A secret is kept only for the same server
// and account: whoever may edit a string must not be able to send its password elsewhere.
func (c String) WithSecretsOf(old String, secrets Secrets) (whole String, err error) {
	if c.Type == Olap {
		old = old.mapSecrets(func(property, _ string) string { return secrets[property] })
		c.Settings, err = c.Settings.WithSecretsOf(old.Settings)
		return c, err
	}
	isSame := c.recipient() == old.recipient() && !c.changesHiddenRecipient(secrets)
	whole = c.mapSecrets(func(property, value string) string {
		switch {
		case !isMask(value):
			return value
		case secrets[property] == "":
			err = cmp.Or(err, Invalidf("%s is %s, which only stands for a stored secret: send the secret itself", property, hidden.Mask))
		case !isSame:
			err = cmp.Or(err, Invalidf("%s is %s, but the server, the account or the TLS settings have changed: send the secret itself", property, hidden.Mask))
		}
		return secrets[property]
	})
	if err != nil {
		return String{}, err
	}
	return whole, nil
}

// harmlessKeys are those of SQL strings that have no say in who gets the password. All others may have, in some provider.
var harmlessKeys = strings.Fields(`database db initialcatalog searchpath applicationname timeout connecttimeout connectiontimeout commandtimeout defaultcommandtimeout
	pooling minpoolsize maxpoolsize minimumpoolsize maximumpoolsize keepalive`)

// recipient returns all that decides who gets the secrets of c.
func (c String) recipient() string {
	c, _ = c.Split()
	parts := []any{c.Type, slices.Sorted(slices.Values(c.URLs)), c.Authority, c.Nodes, c.driver(), c.BrokerType, c.RabbitMQ}
	if pairs, err := Pairs(c.ConnectionString); err == nil && !isURL(c.ConnectionString) {
		for _, p := range pairs {
			if !isSecretName(p.Key) && !slices.Contains(harmlessKeys, p.Name()) {
				parts = append(parts, p.Name(), p.Value)
			}
		}
	} else {
		parts = append(parts, c.ConnectionString, c.FactoryName)
	}
	if k := c.Kafka; k != nil {
		options := maps.Clone(k.ConnectionOptions)
		maps.DeleteFunc(options, func(key, _ string) bool {
			return isSecretName(key) || !containsAny(key, "ssl", "sasl", "security", "bootstrap", "broker")
		})
		parts = append(parts, k.BootstrapServers, fmt.Sprintf("%q", options))
	}
	text, _ := json.Marshal(parts) // texts
	return string(text)
}

// changesHiddenRecipient is for the secrets of Elasticsearch that have a say, too: the trusted authorities, and what is taken for the password in a URL and may hold another host.
func (c String) changesHiddenRecipient(stored Secrets) bool {
	_, sent := c.Split()
	return slices.ContainsFunc(slices.Concat(slices.Collect(maps.Keys(sent)), slices.Collect(maps.Keys(stored))), func(property string) bool {
		hasSay := strings.HasPrefix(property, "Nodes[") || strings.HasPrefix(property, "Authentication.Certificate.")
		return hasSay && !isMask(sent[property]) && sent[property] != stored[property]
	})
}

// isSecretName goes by words, since each provider has keys of its own.
func isSecretName(key string) bool {
	return containsAny(key, "password", "pwd", "psw", "passphrase", "secret", "accountkey", "accesskey", "apikey", "key.pem", "jaas", "oauthbearer.config") ||
		strings.HasSuffix(strings.ToLower(key), "token") || strings.EqualFold(key, "pass") || strings.EqualFold(key, "ssl_key")
}

func containsAny(text string, words ...string) bool {
	text = strings.ToLower(strings.ReplaceAll(text, " ", ""))
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// mapSecrets returns a copy in which f has replaced each secret that is not empty. No two have the same property.
func (c String) mapSecrets(f visitor) String {
	seen := map[string]int{}
	visit := func(property, value string) string {
		if value == "" {
			return ""
		}
		if seen[property]++; seen[property] > 1 {
			property = fmt.Sprintf("%s (%d)", property, seen[property])
		}
		return f(property, value)
	}
	c.APIKey, c.Certificate = visit("ApiKey", c.APIKey), visit("Certificate", c.Certificate)
	c.ConnectionString = mapSQL(c.ConnectionString, visit)
	c.Settings = mapTargets(c.Settings, visit)
	c.ElasticSettings = c.ElasticSettings.mapSecrets(visit)
	c.QueueSettings = c.QueueSettings.mapSecrets(visit)
	return c
}

func mapTargets(s target.Settings, f visitor) target.Settings {
	s, _ = s.MapSecrets(func(property, value string) (string, error) { return f(property, value), nil })
	return s
}

func mapSQL(text string, f visitor) string {
	const property = "ConnectionString"
	if isURL(text) && !strings.Contains(text, ";") {
		return mapURL(property, text, f)
	}
	pairs, err := Pairs(text)
	if err != nil || isURL(text) || slices.ContainsFunc(pairs, hidesSecret) { // nobody can tell which part is secret
		return f(property, text)
	}
	var out strings.Builder
	at := 0
	for _, p := range pairs {
		if p.Value != "" && isSecretName(p.Key) {
			out.WriteString(text[at:p.from] + f(property+"."+p.Name(), text[p.from:p.to]))
			at = p.to
		}
	}
	return out.String() + text[at:]
}

// hidesSecret finds a string in another syntax that happens to have a "=": user:password@host/db?tls=true, or host=db password=secret.
func hidesSecret(p Pair) bool {
	nests := strings.Contains(p.Value, "=") && isSecretName(p.Value) || isURL(p.Value) && splitURL(p.Value).password != ""
	return strings.ContainsAny(p.Key, ":/@") || nests && !isSecretName(p.Key)
}

func (s ElasticSettings) mapSecrets(f visitor) ElasticSettings {
	s.Nodes = slices.Clone(s.Nodes)
	for i, node := range s.Nodes {
		s.Nodes[i] = mapURL(fmt.Sprintf("Nodes[%d]", i), node, f)
	}
	if s.Authentication == nil {
		return s
	}
	a := *s.Authentication
	if k := a.APIKey; k != nil {
		a.APIKey = &ElasticAPIKey{ID: k.ID, Key: f("Authentication.ApiKey.ApiKey", k.Key), Encoded: f("Authentication.ApiKey.EncodedApiKey", k.Encoded)}
	}
	if b := a.Basic; b != nil {
		a.Basic = &ElasticBasic{Username: b.Username, Password: f("Authentication.Basic.Password", b.Password)}
	}
	if a.Certificate != nil {
		list := slices.Clone(a.Certificate.CertificatesBase64)
		for i := range list {
			list[i] = f(fmt.Sprintf("Authentication.Certificate.CertificatesBase64[%d]", i), list[i])
		}
		a.Certificate = &ElasticCertificate{CertificatesBase64: list}
	}
	s.Authentication = &a
	return s
}

func (s QueueSettings) mapSecrets(f visitor) QueueSettings {
	if s.RabbitMQ != nil {
		s.RabbitMQ = &RabbitMQSettings{ConnectionString: mapURL("RabbitMqConnectionSettings.ConnectionString", s.RabbitMQ.ConnectionString, f)}
	}
	if s.Kafka != nil {
		s.Kafka = new(*s.Kafka)
		options := maps.Clone(s.Kafka.ConnectionOptions)
		for _, key := range slices.Sorted(maps.Keys(options)) {
			if isSecretName(key) || options[key] == hidden.Mask || strings.Contains(options[key], "PRIVATE KEY") {
				options[key] = f("KafkaConnectionSettings.ConnectionOptions."+key, options[key])
			}
		}
		s.Kafka.ConnectionOptions = options
	}
	return s
}
