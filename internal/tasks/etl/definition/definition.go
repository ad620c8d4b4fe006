package definition

import "github.com/rookerydb/rookery/internal/tasks/connection"

// Definition says what an ETL task sends, and where.
type Definition struct {
	Name                          string
	EtlType                       connection.Type
	ConnectionStringName          string
	AllowEtlOnNonEncryptedChannel bool
	Transforms                    []Transform

	// Of Raven.
	LoadRequestTimeoutInSec *int

	// Of Sql.
	Tables              []Table `json:"SqlTables"`
	QuoteTables         bool
	ParameterizeDeletes bool
	ForceQueryRecompile bool
	CommandTimeout      *int // seconds

	// Of Olap.
	RunFrequency         string // cron
	Format               string
	CustomPartitionValue string
	OlapTables           []Table

	// Of ElasticSearch.
	ElasticIndexes []Index

	// Of Queue.
	BrokerType                    connection.Broker
	SkipAutomaticQueueDeclaration bool
	Queues                        []Queue
}

// Transform is a script with the documents that it runs on. Each has a position of its own.
type Transform struct {
	Name                string
	Disabled            bool
	Collections         []string
	ApplyToAllDocuments bool
	Script              string // empty: documents go as they are
	DocumentIDPostfix   string `json:"DocumentIdPostfix,omitempty"`
	// Revisions has the script run on each revision, in the place of each document's newest state.
	Revisions bool `json:",omitempty"`
}

// Table is a table of a relational database, or a folder of Parquet files.
type Table struct {
	TableName        string
	DocumentIDColumn string `json:"DocumentIdColumn"`
	InsertOnlyMode   bool
	// Columns are types for those of Parquet files, which otherwise follow the values of each batch.
	Columns map[string]string `json:",omitempty"`
}

// Index is an index of Elasticsearch.
type Index struct {
	IndexName          string
	DocumentIDProperty string `json:"DocumentIdProperty"`
	InsertOnlyMode     bool
}

// Queue has the options of a topic or an exchange.
type Queue struct {
	Name                     string
	DeleteProcessedDocuments bool
	// SendDeletes sends an event for each document that is deleted. In RabbitMQ it has the routing key DeleteRoutingKey.
	SendDeletes      bool   `json:",omitempty"`
	DeleteRoutingKey string `json:",omitempty"`
}
