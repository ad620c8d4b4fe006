package connection

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Types lists all types of connection strings.
var Types = []Type{Raven, SQL, Olap, ElasticSearch, Queue, AI}

// Invalidf returns an error of kind fault.Invalid, whose text starts with "invalid connection
// string: ".
func Invalidf(format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "invalid connection string: %s", fmt.Sprintf(format, args...))
}

// ParseType parses the name of a type, ignoring case.
func ParseType(text string) (Type, bool) {
	if i := slices.IndexFunc(Types, func(t Type) bool { return strings.EqualFold(string(t), text) }); i >= 0 {
		return Types[i], true
	}
	return "", false
}

// Parse parses the JSON of a connection string as clients send it. It drops unknown properties and
// the properties of other types, because they may contain secrets. The error is of kind
// fault.Invalid.
func Parse(text []byte) (String, error) { return ParseAs(text, "", "") }

// ParseAs is like Parse, but uses t and name if the JSON has no Type or Name.
func ParseAs(text []byte, t Type, name string) (String, error) {
	// Decoding replaces invalid UTF-8 in strings, but not in the properties that are kept as raw JSON.
	if !utf8.Valid(text) {
		text = bytes.Map(func(r rune) rune { return r }, text)
	}
	c := String{Type: t, Name: name}
	err := json.Unmarshal(text, &c)
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		got, _, _ := strings.Cut(typeErr.Value, " ") // drop the value itself, which may be a secret
		if typeErr.Field == "" {
			return String{}, Invalidf("it must be a JSON object, not a JSON %s", got)
		}
		return String{}, Invalidf("%s cannot be this %s (at byte %d)", typeErr.Field, got, typeErr.Offset)
	}
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return String{}, Invalidf("it is not valid JSON at byte %d", syntaxErr.Offset)
	}
	if err != nil {
		return String{}, Invalidf("it is not valid JSON")
	}
	return c.normalize()
}

// normalize returns a copy of c that has only the settings of its type, and the canonical spelling
// of Type and BrokerType.
func (c String) normalize() (String, error) {
	result := String{Name: c.Name}
	switch result.Type, _ = ParseType(string(c.Type)); result.Type {
	case Raven:
		result.RavenSettings = c.RavenSettings
	case SQL:
		result.SQLSettings = c.SQLSettings
	case Olap:
		result.Settings = c.Settings
	case ElasticSearch:
		result.ElasticSettings = c.ElasticSettings
	case Queue:
		result.QueueSettings = c.QueueSettings
		for _, b := range []Broker{Kafka, RabbitMQ} {
			if strings.EqualFold(string(b), string(c.BrokerType)) {
				result.BrokerType = b
			}
		}
	case AI:
		result.AISettings = c.AISettings
		result.ModelType = cmp.Or(c.ModelType, textEmbeddings)
	default:
		return result, Invalidf("Type is %q: use Raven, Sql, Olap, ElasticSearch, Queue or Ai", c.Type)
	}
	return result, nil
}

// JSON returns c as clients read it, with only the properties of its type. It includes any secrets
// in c: show only the redacted copy that Split returns.
func (c String) JSON() json.RawMessage {
	all := struct {
		Name string
		Type Type
		*RavenSettings
		*SQLSettings
		*objstore.Settings
		*ElasticSettings
		*QueueSettings
		*AISettings
	}{Name: c.Name, Type: c.Type}
	switch c.Type {
	case Raven:
		all.RavenSettings = &c.RavenSettings
	case SQL:
		all.SQLSettings = &c.SQLSettings
	case Olap:
		all.Settings = &c.Settings
	case ElasticSearch:
		all.ElasticSettings = &c.ElasticSettings
	case Queue:
		all.QueueSettings = &c.QueueSettings
	case AI:
		all.AISettings = &c.AISettings
	}
	text, _ := json.Marshal(all) // cannot fail: only strings, numbers and JSON that Parse has read
	return text
}

// ValidateStorable returns an error of kind fault.Invalid if c cannot be stored even as a draft: it
// has no name, settings that Parse has dropped, or secrets that Split would not find.
func (c String) ValidateStorable() error {
	switch {
	case strings.TrimSpace(c.Name) == "":
		return Invalidf("it has no Name")
	case c.Type == AI:
		return c.AISettings.validate()
	case c.Type == Queue && c.BrokerType != Kafka && c.BrokerType != RabbitMQ:
		return Invalidf("BrokerType is %q: this server supports Kafka and RabbitMq", c.BrokerType)
	case c.Kafka != nil && strings.Contains(c.Kafka.BootstrapServers, "@"):
		return Invalidf("KafkaConnectionSettings.BootstrapServers has credentials: use the options sasl.username and sasl.password")
	case strings.Contains(c.Authority, "PRIVATE KEY"):
		return Invalidf("Authority has a private key: give only the CA certificate")
	}
	for i, text := range c.URLs {
		if strings.ContainsAny(text, "@?#") {
			return Invalidf("TopologyDiscoveryUrls[%d] has credentials or a query: use ApiKey or Certificate", i)
		}
	}
	return nil
}

// Validate is like ValidateStorable, but also fails if a required setting is missing or malformed.
// It accepts a connection string for an SQL provider that this server cannot connect to, since
// clients may store such strings. String.Driver returns an error for them.
func (c String) Validate() error {
	if err := c.ValidateStorable(); err != nil {
		return err
	}
	switch c.Type {
	case AI: // ValidateStorable has checked everything
	case Raven:
		return c.RavenSettings.validate()
	case SQL:
		return c.SQLSettings.validate()
	case ElasticSearch:
		if len(c.Nodes) == 0 || slices.Contains(c.Nodes, "") {
			return Invalidf("Nodes needs the URL of a node, such as https://search.example.com:9200")
		}
	case Queue:
		return c.QueueSettings.validate()
	case Olap:
		if s := c.Settings; s.Local == nil && s.S3 == nil && s.Azure == nil && s.SFTP == nil &&
			len(s.GoogleCloud)+len(s.FTP)+len(s.Glacier) == 0 {
			return Invalidf("it has no target: add LocalSettings, S3Settings, AzureSettings or SftpSettings")
		}
	}
	return nil
}

func (s RavenSettings) validate() error {
	switch {
	case s.Database == "":
		return Invalidf("Database is missing")
	case len(s.URLs) == 0:
		return Invalidf("TopologyDiscoveryUrls needs the URL of a node, such as https://db.example.com:8080")
	}
	for i, text := range s.URLs {
		u, err := url.Parse(strings.TrimSpace(text))
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" {
			return Invalidf("TopologyDiscoveryUrls[%d] is not a URL such as https://db.example.com:8080", i)
		}
	}
	return nil
}

// validate checks that ConnectionString and FactoryName are set, and that ConnectionString has the
// ADO.NET syntax. It skips the syntax check if the provider is unknown, if the string is a URL, or
// if Split has masked the whole string.
func (s SQLSettings) validate() error {
	switch {
	case strings.TrimSpace(s.ConnectionString) == "":
		return Invalidf("ConnectionString is missing")
	case s.FactoryName == "":
		return Invalidf("FactoryName is missing: use %s", suggestedFactoryNames)
	case s.sqlDriver() == "" || isURL(s.ConnectionString) || s.ConnectionString == redact.Mask:
		return nil
	}
	_, err := Pairs(s.ConnectionString)
	return err
}

func (s QueueSettings) validate() error {
	switch {
	case s.BrokerType == Kafka && (s.Kafka == nil || strings.TrimSpace(s.Kafka.BootstrapServers) == ""):
		return Invalidf("KafkaConnectionSettings.BootstrapServers is missing: give host:port, or several, separated by commas")
	case s.BrokerType == RabbitMQ && (s.RabbitMQ == nil || strings.TrimSpace(s.RabbitMQ.ConnectionString) == ""):
		return Invalidf("RabbitMqConnectionSettings.ConnectionString is missing: give a URL such as amqps://user:password@mq.example.com/")
	}
	return nil
}
