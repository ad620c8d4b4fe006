package connection

import "github.com/rookerydb/rookery/internal/tasks/backup/target"

// Type says which members of a String count.
type Type string

// The types, as clients name them.
const (
	Raven         Type = "Raven" // a Rookery or RavenDB database
	SQL           Type = "Sql"
	Olap          Type = "Olap" // Parquet files
	ElasticSearch Type = "ElasticSearch"
	Queue         Type = "Queue"
)

// Broker is a kind of message broker.
type Broker string

// The brokers, as clients name them.
const (
	Kafka    Broker = "Kafka"
	RabbitMQ Broker = "RabbitMq"
)

// String is a connection string as clients put it. It holds secrets.
type String struct {
	Name string
	Type Type

	RavenSettings
	SQLSettings
	target.Settings // of Olap
	ElasticSettings
	QueueSettings
}

// RavenSettings lead to a database of another cluster, or of this one.
type RavenSettings struct {
	Database string
	URLs     []string `json:"TopologyDiscoveryUrls"`
	// APIKey, or else Certificate, says who connects. Without both it is the node, by its own certificate.
	APIKey      string `json:"ApiKey,omitempty"`
	Certificate string `json:",omitempty"` // PEM, with its private key
	Authority   string `json:",omitempty"` // PEM; trusted besides the authorities of the system and of this cluster
}

// SQLSettings lead to a relational database.
type SQLSettings struct {
	ConnectionString string
	FactoryName      string // the provider, such as Npgsql
}

// ElasticSettings lead to Elasticsearch or OpenSearch.
type ElasticSettings struct {
	Nodes                   []string
	EnableCompatibilityMode bool
	Authentication          *ElasticAuthentication
}

// ElasticAuthentication has one way to log in.
type ElasticAuthentication struct {
	APIKey      *ElasticAPIKey `json:"ApiKey"`
	Basic       *ElasticBasic
	Certificate *ElasticCertificate
}

// ElasticAPIKey is an ID with its key, or both as Elasticsearch has encoded them.
type ElasticAPIKey struct {
	ID      string `json:"ApiKeyId"`
	Key     string `json:"ApiKey"`
	Encoded string `json:"EncodedApiKey,omitempty"`
}

// ElasticBasic is a login by HTTP basic authentication.
type ElasticBasic struct{ Username, Password string }

// ElasticCertificate has certificates in base64. One with a private key (PKCS #12) says who connects; the others are trusted.
type ElasticCertificate struct{ CertificatesBase64 []string }

// QueueSettings lead to a message broker.
type QueueSettings struct {
	BrokerType Broker
	Kafka      *KafkaSettings    `json:"KafkaConnectionSettings"`
	RabbitMQ   *RabbitMQSettings `json:"RabbitMqConnectionSettings"`
}

// KafkaSettings lead to a Kafka cluster.
type KafkaSettings struct {
	BootstrapServers    string
	ConnectionOptions   map[string]string // by the names of librdkafka
	UseRavenCertificate bool
}

// RabbitMQSettings lead to a RabbitMQ server.
type RabbitMQSettings struct {
	ConnectionString string // amqp:// or amqps://
}
