package config

import (
	"iter"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/outgoing"
)

// Config is the outcome of Parse. It is a plain value: nobody changes it, and its slices are shared.
type Config struct {
	ServerURLs           []Endpoint // at least one
	TCPURLs              []Endpoint // at least one
	PublicURL            string     // empty: the address really bound
	PublicTCPURL         string     // empty: the address really bound
	DataDir              string     // not empty
	RunInMemory          bool
	UnsecuredAccess      Access
	AllowedHosts         []string      // names of the server beside those in its URLs; "*" allows every name
	Embedded             bool          // in a program, which alone knows on which addresses it offers the server
	ConcurrentLoads      int           // 1 and up
	CleanTombstonesEvery time.Duration // above 0
	HeldTombstonesMax    int64         // for a replica that is away; 0 and up
	ParentProcessID      int           // 0: watch nobody
	WorkersMax           int           // of the subscriptions of one database
	StalledClientAfter   time.Duration // above 0
	Storage              Storage
	Encryption           Encryption
	Security             Security
	Production           bool
	Audit                Audit
	Backup               Backup
	ETL                  ETL
	Certificates         Certificates
	SecretsDir           string // empty: secrets are only in the cluster's store
	Outgoing             outgoing.Policy
	Memory               Memory
	Cluster              Cluster
	Consistency          Consistency
	Patching             Patching
	Logs                 Logs

	given []Entry          // every setting of the table, then accepted keys of groups, in a stable order
	byKey map[string]Entry // by lower-case key
}

// Entry is one setting with the value in force.
type Entry struct {
	Key     string
	Value   string // as text; secrets are masked
	Default string
	Origin  Origin
	Doc     string // one line; empty for a key of an accepted group
	Effect  Effect
	Class   Class

	OfDatabases bool // a database may have its own value
}

// Origin returns where the value of key came from. Unknown keys have the origin Default.
func (c Config) Origin(key string) Origin { return c.byKey[strings.ToLower(key)].Origin }

// Entries yields every known setting with its value, in the order of the table; keys of accepted groups follow.
func (c Config) Entries() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for _, e := range c.given {
			if !yield(e) {
				return
			}
		}
	}
}

// Source is the kind of place a value came from. A later one wins.
type Source uint8

// The sources.
const (
	Default Source = iota
	Environment
	File
	CommandLine
	Record  // of a database
	Program // that has the node inside
)

// Origin is the place a value came from.
type Origin struct {
	Source Source
	Name   string // of the variable or the file; empty otherwise
}

// String returns the origin as messages show it: "environment ROOKERY_DataDir", "command line", …
func (o Origin) String() string {
	s := [...]string{"default", "environment", "settings file", "command line", "database record", "settings of the program"}[o.Source]
	if o.Name != "" {
		s += " " + o.Name
	}
	return s
}

// Warning is something an operator should know that does not keep the server from starting.
type Warning struct {
	Key    string
	Origin Origin
	Text   string
}

// String returns the warning as one line.
func (w Warning) String() string { return w.Key + " (" + w.Origin.String() + ") " + w.Text }

// Defaults returns the Config of a server that was given no setting at all.
func Defaults() Config {
	c, _, err := Parse(nil, nil, nil)
	if err != nil {
		panic("BUG: the default settings do not parse: " + err.Error())
	}
	return c
}
