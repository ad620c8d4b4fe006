package connection

import (
	"bytes"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// Privilege describes a setting of a connection string or backup task that reaches beyond its
// database, such as a path on the server.
type Privilege struct {
	Property string // the JSON property that holds the setting
	Does     string // what the setting allows, as a phrase that follows "to"
	IsFolder bool   // whether the setting is the folder of a local target
}

const readsFile = "read a file of the server"

// fileKeys are those of SQL strings and URLs that name a file of the client.
var fileKeys = strings.Fields(`passfile service servicefile rootcertificate sslcertificate sslkey sslcert sslrootcert sslca cacertificatefile certificatefile certificate
	servercertificate serverrsapublickeyfile cacertfile certfile keyfile`)

// UsesNodeCertificate tells whether the node connects as itself, if an operator has approved c.
func (c String) UsesNodeCertificate() bool {
	if c.Type == Raven {
		return c.APIKey == "" && c.Certificate == ""
	}
	return c.Kafka != nil && c.Kafka.UseRavenCertificate
}

// Privileges returns what c asks of the node itself: a folder, a file, a socket, a program, a secret or its certificate. c has its secrets.
//
// A Raven string without credentials is not among them, as a sink brings a certificate of its own. Without an approval it does not get that of the node.
func (c String) Privileges() (list []Privilege) {
	if c.UsesNodeCertificate() && c.Type != Raven {
		list = append(list, Privilege{Property: "KafkaConnectionSettings.UseRavenCertificate", Does: "connect with the certificate of the server"})
	}
	if c.Kafka != nil {
		for _, key := range slices.Sorted(maps.Keys(c.Kafka.ConnectionOptions)) {
			if containsAny(key, ".location", "keytab", ".paths", ".cmd") {
				list = append(list, Privilege{Property: "KafkaConnectionSettings.ConnectionOptions." + key, Does: readsFile})
			}
		}
	}
	if c.RabbitMQ != nil {
		list = append(list, privilegesIn("RabbitMqConnectionSettings.ConnectionString", c.RabbitMQ.ConnectionString)...)
	}
	list = append(list, privilegesIn("ConnectionString", c.ConnectionString)...)
	return append(list, TargetPrivileges(c.Settings, target.Settings{})...)
}

func privilegesIn(property, text string) (list []Privilege) {
	pairs, _ := Pairs(text) // drivers refuse what cannot be read
	if u, err := url.Parse(text); err == nil && isURL(text) {
		pairs = nil
		for _, key := range slices.Sorted(maps.Keys(u.Query())) {
			for _, value := range u.Query()[key] {
				pairs = append(pairs, Pair{Key: key, Value: value})
			}
		}
	}
	for _, p := range pairs {
		switch isHost := slices.Contains(hostKeys, p.Name()); {
		case p.Value == "" || strings.HasPrefix(p.Value, "-----BEGIN"):
		case slices.Contains(fileKeys, p.Name()):
			list = append(list, Privilege{Property: p.Key + " in " + property, Does: readsFile})
		case isHost && strings.ContainsAny(p.Value, "/@"):
			list = append(list, Privilege{Property: p.Key + " in " + property, Does: "connect to a socket of the server"})
		}
	}
	return list
}

// IsSame tells whether c and other differ in single secrets at most. What an operator has approved for one holds for the other. Both have their secrets.
func (c String) IsSame(other String) bool {
	a, mine := c.Split()
	b, theirs := other.Split()
	for _, whole := range []string{"ConnectionString", "RabbitMqConnectionSettings.ConnectionString"} { // masked as a whole
		if mine[whole] != theirs[whole] {
			return false
		}
	}
	return bytes.Equal(a.JSON(), b.JSON())
}
