package config

import (
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index"
)

// Config is the result of Parse. It must not be modified, because copies share its slices.
//
// The meaning of a field is given by the Doc of the setting that stores it; see the function
// settings. The comments here mostly state what Parse guarantees.
type Config struct {
	ServerURLs      []Endpoint // never empty
	TCPURLs         []Endpoint // never empty
	SetupURLs       []Endpoint // empty unless the setup page is requested
	PublicURL       string     // if empty, the bound address is used
	PublicTCPURL    string     // if empty, the bound address is used
	DataDir         string     // never empty
	RunInMemory     bool
	UnsecuredAccess Access
	AllowedHosts    []string // host names of the server besides the ones in its URLs; "*" allows any name
	// Embedded means that the node runs inside another program, and only that program knows its
	// addresses.
	Embedded                 bool
	ConcurrentLoads          int           // databases that load in parallel at startup; at least 1
	TombstoneCleanupInterval time.Duration // positive
	HeldTombstonesMax        int64         // tombstones kept for a disconnected replica; at least 0
	CompressesResponses      bool
	AllowedOrigins           []string // as browsers send them
	WebSocketsMax            int
	ParentProcessID          int           // 0 means that no parent process is watched
	WorkersMax               int           // maximum number of subscription workers per database
	RequestBurst             int           // requests that may wait in an admission queue, however slow it is
	StalledClientTimeout     time.Duration // positive
	Storage                  Storage
	Encryption               Encryption
	Security                 Security
	Production               bool
	Playground               Playground
	Alerts                   Alerts
	Audit                    Audit
	Integrity                Integrity
	Export                   Export
	SNMP                     SNMP
	Backup                   Backup
	ETL                      ETL
	Certificates             Certificates
	SecretsDir               string // if empty, secrets come only from the cluster's store
	EgressPolicy             egress.Policy
	Memory                   Memory
	Cluster                  Cluster
	Consistency              Consistency
	Queries                  Queries
	Indexing                 index.Defaults
	SubscriptionsArchived    docstore.ArchivedBehavior // for new subscriptions
	Patching                 Patching
	Logs                     Logs
	OpenTelemetry            OpenTelemetry
	TrafficWatch             TrafficWatch

	// every setting of the table, then the keys that match acceptedPrefixes, in a stable order
	entries []Entry
	byKey   map[string]Entry // the same entries, by lower-case key
}

// Entry is one setting with its effective value.
type Entry struct {
	Key     string
	Value   string // the value as text; secrets are masked
	Default string
	Origin  Origin
	Doc     string // one-line description; empty for a key that is not in the table
	Effect  Effect
	Class   Class

	PerDatabase bool // whether a database may override the value
}

// Origin returns where the value of key came from. For an unknown key, the source is Default.
func (c Config) Origin(key string) Origin { return c.byKey[unicode15.ToLower(key)].Origin }

// Entries yields every known setting with its value, in table order. They are followed by the
// unknown keys that were given and accepted because of their prefix (see acceptedPrefixes).
func (c Config) Entries() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for _, e := range c.entries {
			if !yield(e) {
				return
			}
		}
	}
}

// Source is the kind of place that a value came from. Later sources override earlier ones.
type Source uint8

// The sources.
const (
	Default Source = iota
	Environment
	File
	CommandLine
	DatabaseRecord   // the settings in a database's record
	EmbeddingProgram // the program that embeds the node
)

// Origin identifies where a value came from.
type Origin struct {
	Source Source
	Name   string // name of the variable or the file; empty for other sources
}

// String formats the origin for messages, such as "environment ROOKERY_DataDir" or "command line".
func (o Origin) String() string {
	s := [...]string{"default", "environment", "settings file", "command line", "database record", "settings of the program"}[o.Source]
	if o.Name != "" {
		s += " " + o.Name
	}
	return s
}

// Warning reports a problem with a setting that does not prevent the server from starting.
type Warning struct {
	Key    string
	Origin Origin
	Text   string
}

// String formats the warning as one line.
func (w Warning) String() string { return w.Key + " (" + w.Origin.String() + ") " + w.Text }

// Defaults returns the Config in which every setting has its default value.
func Defaults() Config {
	c, _, err := Parse(nil, nil, nil)
	if err != nil {
		panic("BUG: the default settings do not parse: " + err.Error())
	}
	return c
}
