package connection

import "github.com/rookerydb/rookery/internal/tasks/objstore"

// Type is the type of a connection string. It determines which fields of a String apply.
type Type string

// The types, as clients name them.
const (
	Raven         Type = "Raven" // a Rookery or RavenDB database
	SQL           Type = "Sql"
	Olap          Type = "Olap" // Parquet files
	ElasticSearch Type = "ElasticSearch"
	Queue         Type = "Queue"
	AI            Type = "Ai" // a model that generates embeddings
)

// Broker is a kind of message broker.
type Broker string

// The brokers, as clients name them.
const (
	Kafka    Broker = "Kafka"
	RabbitMQ Broker = "RabbitMq"
)

// String is a connection string as clients send it. It holds secrets.
type String struct {
	Name string
	Type Type

	RavenSettings
	SQLSettings
	objstore.Settings // for Olap
	ElasticSettings
	QueueSettings
	AISettings
}

// RavenSettings specifies a database in another cluster, or in this one.
type RavenSettings struct {
	Database string
	URLs     []string `json:"TopologyDiscoveryUrls"`
	// APIKey, or else Certificate, authenticates the connection. If both are empty, the node's own
	// certificate is used, provided that an operator has approved the connection string.
	APIKey      string `json:"ApiKey,omitempty"`
	Certificate string `json:",omitempty"` // PEM, with its private key
	// Authority is a CA certificate in PEM. It is trusted in addition to the CAs of the system and
	// of this cluster.
	Authority string `json:",omitempty"`
}

// SQLSettings specifies a relational database.
type SQLSettings struct {
	ConnectionString string
	FactoryName      string // the provider, such as Npgsql
}

// ElasticSettings specifies an Elasticsearch or OpenSearch cluster.
type ElasticSettings struct {
	Nodes                   []string
	EnableCompatibilityMode bool
	Authentication          *ElasticAuthentication
}

// ElasticAuthentication holds one authentication method.
type ElasticAuthentication struct {
	APIKey      *ElasticAPIKey `json:"ApiKey"`
	Basic       *ElasticBasic
	Certificate *ElasticCertificate
}

// ElasticAPIKey is an API key ID and its key, or both in Elasticsearch's encoded form.
type ElasticAPIKey struct {
	ID      string `json:"ApiKeyId"`
	Key     string `json:"ApiKey"`
	Encoded string `json:"EncodedApiKey,omitempty"`
}

// ElasticBasic holds the credentials for HTTP basic authentication.
type ElasticBasic struct{ Username, Password string }

// ElasticCertificate holds certificates in base64. A certificate with a private key (PKCS #12) is
// the client certificate; the others are trusted CAs.
type ElasticCertificate struct{ CertificatesBase64 []string }

// QueueSettings specifies a message broker.
type QueueSettings struct {
	BrokerType Broker
	Kafka      *KafkaSettings    `json:"KafkaConnectionSettings"`
	RabbitMQ   *RabbitMQSettings `json:"RabbitMqConnectionSettings"`
}

// KafkaSettings specifies a Kafka cluster.
type KafkaSettings struct {
	BootstrapServers  string
	ConnectionOptions map[string]string // with the option names of librdkafka
	// UseRavenCertificate makes the node present its own certificate to the brokers.
	UseRavenCertificate bool
}

// RabbitMQSettings specifies a RabbitMQ server.
type RabbitMQSettings struct {
	ConnectionString string // amqp:// or amqps://
}
