package etldef

import "github.com/rookerydb/rookery/internal/tasks/connection"

// Definition specifies what an ETL task sends, and where. Its properties match RavenDB's. EtlType
// is the type of the connection string, and determines which of the groups of fields below applies.
type Definition struct {
	Name                 string
	EtlType              connection.Type
	ConnectionStringName string
	// AllowEtlOnNonEncryptedChannel lets an encrypted database send over a connection without TLS.
	AllowEtlOnNonEncryptedChannel bool
	Transforms                    []Transform

	// For Raven ETL.
	LoadRequestTimeoutInSec *int

	// For Sql ETL.
	Tables []Table `json:"SqlTables"`
	// QuoteTables preserves the case of table and column names. If it is false, they are
	// case-folded as the SQL server would fold unquoted names.
	QuoteTables bool
	// ParameterizeDeletes is accepted but ignored: deletes always have parameters.
	ParameterizeDeletes bool
	// ForceQueryRecompile adds OPTION (RECOMPILE) to deletes in SQL Server.
	ForceQueryRecompile bool
	CommandTimeout      *int // seconds

	// For Olap ETL.
	RunFrequency string // a cron expression
	// Format is empty or "Parquet".
	Format string
	// CustomPartitionValue is available to scripts as $customPartitionValue.
	CustomPartitionValue string
	OlapTables           []Table

	// For ElasticSearch ETL.
	ElasticIndexes []Index

	// For Queue ETL.
	BrokerType connection.Broker
	// SkipAutomaticQueueDeclaration keeps the task from creating topics, exchanges and queues.
	SkipAutomaticQueueDeclaration bool
	Queues                        []Queue

	// For an embeddings task, whose EtlType is connection.AI.
	Embeddings Embeddings `json:"-"`
}

// Transform is a script, and the documents that it runs on. Each transform has its own position in
// the change feed.
type Transform struct {
	Name                string
	Disabled            bool
	Collections         []string
	ApplyToAllDocuments bool
	Script              string // if empty, documents are sent unchanged
	// DocumentIDPostfix is appended to document IDs in Raven ETL, so that several sources can share
	// a destination.
	DocumentIDPostfix string `json:"DocumentIdPostfix,omitempty"`
	// Revisions runs the script on each revision, instead of on the current version of each
	// document.
	Revisions bool `json:",omitempty"`
}

// Table is a table of a relational database, or a folder of Parquet files.
type Table struct {
	TableName        string
	DocumentIDColumn string `json:"DocumentIdColumn"`
	// InsertOnlyMode keeps the rows of a document's earlier versions, instead of deleting them.
	InsertOnlyMode bool
	// Columns declares the column types of Parquet files, which are otherwise inferred from the
	// values of each batch.
	Columns map[string]string `json:",omitempty"`
}

// Index is an Elasticsearch index. DocumentIDProperty is the property that holds the ID of the
// source document, and InsertOnlyMode is as in Table.
type Index struct {
	IndexName          string
	DocumentIDProperty string `json:"DocumentIdProperty"`
	InsertOnlyMode     bool
}

// Queue holds the options of a topic or an exchange.
type Queue struct {
	Name string
	// DeleteProcessedDocuments deletes a document from the source database once it has been sent.
	DeleteProcessedDocuments bool
	// SendDeletes sends an event for each deleted document. In RabbitMQ the event has the routing
	// key DeleteRoutingKey.
	SendDeletes      bool   `json:",omitempty"`
	DeleteRoutingKey string `json:",omitempty"`
}
