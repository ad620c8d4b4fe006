package connection

import (
	"bytes"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Privilege describes a setting of a connection string or backup task that uses a resource of the
// server itself, such as a path on its disk, and so needs an operator's approval.
type Privilege struct {
	Property string // the JSON property that holds the setting
	Action   string // what the setting allows, as a phrase that follows "to"
	IsFolder bool   // whether the setting is the folder of a local target
}

// SystemRoots is the value of the root certificate in an SQL connection string that selects the
// certificate authorities of the operating system.
const SystemRoots = "system"

// rootKeys are the fileKeys that accept SystemRoots.
var rootKeys = []string{"rootcertificate", "sslrootcert", "sslca", "cacertificatefile"}

const readFileAction = "read a file of the server"

// fileKeys are the keys in SQL connection strings and URLs whose values name a file on the
// connecting machine. They are normalized as by Pair.Name.
var fileKeys = strings.Fields(`passfile service servicefile rootcertificate sslcertificate sslkey sslcert sslrootcert sslca cacertificatefile certificatefile certificate
	servercertificate serverrsapublickeyfile cacertfile certfile keyfile`)

// UsesNodeCertificate reports whether c connects with the node's own certificate, provided that an
// operator has approved c.
func (c String) UsesNodeCertificate() bool {
	if c.Type == Raven {
		return c.APIKey == "" && c.Certificate == ""
	}
	return c.Kafka != nil && c.Kafka.UseRavenCertificate
}

// Privileges returns the resources of the node that c uses: folders, files, sockets, programs,
// secrets or its certificate. c must include its secrets. The Kafka options that refer to a file or
// a program are recognized by a part of their name, as in ssl.key.location, sasl.kerberos.keytab,
// plugin.library.paths and sasl.kerberos.kinit.cmd.
//
// The node's certificate is not listed for a string of type Raven without credentials, although
// UsesNodeCertificate is true for it. Such a string is also useful without that certificate,
// because the sink of hub-and-sink replication supplies its own. So it may be stored without
// approval, but gets the node's certificate only if an operator has approved it.
func (c String) Privileges() (list []Privilege) {
	if c.UsesNodeCertificate() && c.Type != Raven {
		list = append(list, Privilege{
			Property: "KafkaConnectionSettings.UseRavenCertificate", Action: "connect with the certificate of the server",
		})
	}
	if c.Kafka != nil {
		for _, key := range slices.Sorted(maps.Keys(c.Kafka.ConnectionOptions)) {
			if containsAnyFold(key, ".location", "keytab", ".paths", ".cmd") {
				list = append(list, Privilege{Property: "KafkaConnectionSettings.ConnectionOptions." + key, Action: readFileAction})
			}
		}
	}
	if c.RabbitMQ != nil {
		list = append(list, textPrivileges("RabbitMqConnectionSettings.ConnectionString", c.RabbitMQ.ConnectionString)...)
	}
	list = append(list, textPrivileges("ConnectionString", c.ConnectionString)...)
	return append(list, TargetPrivileges(c.Settings, objstore.Settings{})...)
}

// textPrivileges returns the privileges needed by text, a connection string in ADO.NET syntax or a
// URL. A host that contains "/" or "@" names a Unix socket. A value that starts with "-----BEGIN"
// is inline PEM rather than the name of a file, and needs no privilege.
func textPrivileges(property, text string) (list []Privilege) {
	pairs, _ := Pairs(text) // drivers reject an unparsable string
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
		case p.Value == SystemRoots && slices.Contains(rootKeys, p.Name()):
		case slices.Contains(fileKeys, p.Name()):
			list = append(list, Privilege{Property: p.Key + " in " + property, Action: readFileAction})
		case isHost && strings.ContainsAny(p.Value, "/@"):
			list = append(list, Privilege{Property: p.Key + " in " + property, Action: "connect to a socket of the server"})
		}
	}
	return list
}

// EqualIgnoringSecrets reports whether c and other differ at most in the values of secrets such as
// passwords, in which case an operator's approval of one applies to the other. Both must include
// their secrets.
func (c String) EqualIgnoringSecrets(other String) bool {
	a, aSecrets := c.Split()
	b, bSecrets := other.Split()
	// If Split cannot locate the password in one of these two properties, it treats the whole text
	// as the secret. That text also contains the host and other settings, so it must be equal too.
	for _, property := range []string{"ConnectionString", "RabbitMqConnectionSettings.ConnectionString"} {
		if aSecrets[property] != bSecrets[property] {
			return false
		}
	}
	return bytes.Equal(a.JSON(), b.JSON())
}
