package connection

import (
	"cmp"
	"log/slog"
	"net"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// The names of drivers. A driver is the code that connects to one kind of system; package
// etl/drivers lists the implementations.
const (
	RookeryDriver       = "Rookery"
	PostgreSQLDriver    = "PostgreSQL"
	MySQLDriver         = "MySQL"
	SQLServerDriver     = "SQL Server"
	ParquetDriver       = "Parquet"
	ElasticsearchDriver = "Elasticsearch"
	KafkaDriver         = "Kafka"
	RabbitMQDriver      = "RabbitMQ"
	EmbeddingsDriver    = "Embeddings"
)

// suggestedFactoryNames lists one FactoryName for each SQL driver, for error messages.
const suggestedFactoryNames = "Npgsql, MySqlConnector.MySqlConnectorFactory or Microsoft.Data.SqlClient"

// hostKeys are the keys under which SQL connection strings name the server, normalized as by
// Pair.Name.
var hostKeys = []string{"host", "server", "datasource", "address", "addr", "networkaddress"}

// Driver returns the name of the driver that c needs. The error is of kind fault.Invalid.
func (c String) Driver() (name string, err error) {
	switch {
	case c.Type == Raven:
		return RookeryDriver, nil
	case c.Type == AI:
		return EmbeddingsDriver, nil
	case c.Type == Olap:
		return ParquetDriver, nil
	case c.Type == ElasticSearch:
		return ElasticsearchDriver, nil
	case c.Type == Queue && c.BrokerType == Kafka:
		return KafkaDriver, nil
	case c.Type == Queue && c.BrokerType == RabbitMQ:
		return RabbitMQDriver, nil
	case c.Type == SQL && c.sqlDriver() != "":
		return c.sqlDriver(), nil
	case c.Type == SQL:
		return "", Invalidf("%q has the FactoryName %q, which this server can store but not connect to: use %s", c.Name,
			c.FactoryName, suggestedFactoryNames)
	}
	return "", Invalidf("%q is for a system that this server cannot connect to", c.Name)
}

// sqlDriver returns the name of the driver for FactoryName, or "" if there is none.
func (s SQLSettings) sqlDriver() string {
	switch unicode15.ToLower(s.FactoryName) {
	case "npgsql":
		return PostgreSQLDriver
	case "mysql.data.mysqlclient", "mysqlconnector.mysqlconnectorfactory", "mysqlconnector":
		return MySQLDriver
	case "system.data.sqlclient", "microsoft.data.sqlclient":
		return SQLServerDriver
	}
	return ""
}

// Location returns a human-readable address for c, such as db.example.com:5432/dw. It contains no
// secrets.
func (c String) Location() string {
	c, _ = c.Split()
	var locations []string
	switch c.Type {
	case Raven:
		for _, u := range c.URLs {
			locations = append(locations, strings.TrimRight(u, "/")+"/databases/"+c.Database)
		}
	case AI:
		return c.EmbeddingsURL()
	case SQL:
		return c.sqlLocation()
	case Olap:
		for _, destination := range c.Enabled() {
			locations = append(locations, destination.Location())
		}
	case ElasticSearch:
		for _, u := range c.Nodes {
			locations = append(locations, splitURL(u).location())
		}
	case Queue:
		if c.BrokerType == Kafka && c.Kafka != nil {
			return c.Kafka.BootstrapServers
		}
		if c.RabbitMQ != nil {
			return splitURL(c.RabbitMQ.ConnectionString).location()
		}
	}
	return strings.Join(locations, ", ")
}

// sqlLocation returns host:port/database, or a URL without its credentials and query. It adds no
// port to a host that already has one, or that contains "/" or ",", as do a socket path, a list of
// hosts, and SQL Server's "host,port".
func (s SQLSettings) sqlLocation() string {
	if isURL(s.ConnectionString) {
		return splitURL(s.ConnectionString).location()
	}
	pairs, _ := Pairs(s.ConnectionString) // an unparsable string has no location
	host := Lookup(pairs, hostKeys...)
	port := cmp.Or(Lookup(pairs, "port"), map[string]string{PostgreSQLDriver: "5432", MySQLDriver: "3306"}[s.sqlDriver()])
	if _, _, err := net.SplitHostPort(host); err != nil && host != "" && port != "" && !strings.ContainsAny(host, "/,") {
		host = net.JoinHostPort(strings.Trim(host, "[]"), port)
	}
	if database := Lookup(pairs, "database", "db", "initialcatalog"); database != "" {
		return host + "/" + database
	}
	return host
}

// String returns the name and the location, so that printing c by mistake shows no secrets.
func (c String) String() string { return c.Name + " (" + c.Location() + ")" }

// LogValue returns c.String(), so that logs never show secrets.
func (c String) LogValue() slog.Value { return slog.StringValue(c.String()) }
