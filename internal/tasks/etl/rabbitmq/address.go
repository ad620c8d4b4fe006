package rabbitmq

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
)

// address is a validated connection string.
type address struct {
	amqp.URI
	node      connection.Node
	heartbeat time.Duration
}

// parseAddress parses and validates a connection string. It accepts the parameters
// server_name_indication, connection_timeout and channel_max as amqp.ParseURI has read them. Its
// errors quote no part of the URL except parameter names, because an unescaped password can end up
// anywhere in it.
func parseAddress(settings *connection.RabbitMQSettings, node connection.Node) (*address, error) {
	if settings == nil {
		settings = &connection.RabbitMQSettings{}
	}
	uri, err := amqp.ParseURI(settings.ConnectionString)
	parsed, urlErr := url.Parse(settings.ConnectionString)
	if err != nil || urlErr != nil || parsed.Hostname() == "" {
		return nil, cloudevent.Invalidf("RabbitMqConnectionSettings.ConnectionString: write " +
			"amqp://user:password@host:5672/vhost, or amqps:// for TLS, and percent-encode special characters")
	}
	if node.RequireTLS && uri.Scheme != "amqps" {
		return nil, cloudevent.Invalidf("the database is encrypted, and this connection is not: use amqps://, or set AllowEtlOnNonEncryptedChannel in the task")
	}
	a, query := &address{URI: uri, node: node, heartbeat: defaultHeartbeat}, parsed.Query()
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch value := query.Get(name); name {
		case "heartbeat":
			seconds, _ := strconv.Atoi(value) // ParseURI has validated it
			a.heartbeat = timespan.FromUnits(int64(seconds), time.Second)
		case "auth_mechanism":
			if !strings.EqualFold(value, "plain") {
				return nil, cloudevent.Invalidf("ConnectionString: auth_mechanism must be plain: log in with a user and a password")
			}
		case "server_name_indication", "connection_timeout", "channel_max":
		case "cacertfile", "certfile", "keyfile":
			return nil, cloudevent.Invalidf("ConnectionString: %s names a file of the node, which a connection "+
				"string may not read: add the broker's CA to the node's system trust store",
				name)
		default:
			return nil, cloudevent.Invalidf("ConnectionString: the parameter %.40q is not supported: there are "+
				"heartbeat, connection_timeout, channel_max, auth_mechanism and server_name_indication",
				name)
		}
	}
	return a, nil
}

// checkNameLength returns an error if name is too long for AMQP. kind says what the name is for,
// such as "queue".
func checkNameLength(kind, name string) error {
	if len(name) > nameBytesMax {
		return cloudevent.Invalidf("the %s %.40q… has %d bytes, and RabbitMQ allows %d", kind, name, len(name), nameBytesMax)
	}
	return nil
}
