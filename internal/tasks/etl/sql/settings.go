package sql

import (
	"cmp"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Settings is a parsed connection string. Driver libraries receive these settings and never the
// string itself, because they would follow file paths and service names in it.
type Settings struct {
	Hosts                          []Address
	Database, User, Password       string
	Application                    string
	ConnectTimeout, CommandTimeout time.Duration // a CommandTimeout of 0 means no timeout
	TLS                            TLSMode
	ServerName                     string // name in the server's certificate, if it differs from the host
	// roots holds the trusted certificate authorities. If it is nil, the system's are used.
	roots *x509.CertPool

	Values map[Key]string // the values of all keys, including provider-specific ones
}

// Address is the network address of a server.
type Address struct {
	Host     string
	Port     uint16
	Instance string // SQL Server instance name, used to look up the port if Port is 0
}

func (a Address) String() string {
	if a.Port == 0 {
		return a.Host + `\` + a.Instance
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
}

// Key identifies a setting of a connection string, which may have several spellings. Its value is
// the name that error messages use. Ignored, File, IntegratedLogin and Unsupported are exceptions:
// each represents a whole class of settings that are treated alike.
type Key string

// The keys that all providers share. A provider is a kind of database server, together with the
// syntax of its connection strings.
const (
	Host            Key = "Host"
	Port            Key = "Port"
	Database        Key = "Database"
	User            Key = "Username"
	Password        Key = "Password"
	Application     Key = "Application Name"
	ConnectTimeout  Key = "Connect Timeout"
	CommandTimeout  Key = "Command Timeout"
	SSLMode         Key = "SSL Mode"
	RootCertificate Key = "Root Certificate"

	Ignored Key = "ignored" // tunes a feature that tasks do not use, such as pooling
	File    Key = "file"    // refers to a file on the node; rejected
	// logs in as the node's operating system account; rejected unless its value is false
	IntegratedLogin Key = "own login"
	Unsupported     Key = "unsupported" // rejected unless its value is false
)

// commonKeys lists the spellings that all providers accept, in the format of Syntax.Keys.
var commonKeys = map[Key]string{
	Host: "host server datasource address addr networkaddress", Port: "port", Database: "database db dbname initialcatalog",
	User: "username userid user uid", Password: "password pwd psw", Application: "applicationname app appname",
	ConnectTimeout: "timeout connecttimeout connectiontimeout", CommandTimeout: "commandtimeout defaultcommandtimeout",
	IntegratedLogin: "integratedsecurity trustedconnection",
	Ignored: `pooling minpoolsize maxpoolsize minimumpoolsize maximumpoolsize connectionlifetime connectionidlelifetime connectionidletimeout connectionreset
		keepalive enlist persistsecurityinfo cancellationtimeout`,
}

// Syntax describes the connection strings of a provider.
type Syntax struct {
	// Example is a valid connection string, for use in error messages.
	Example string
	Schemes []string // URL schemes
	// Keys lists the spellings of each key in addition to the common spellings, separated by spaces
	// and normalized like connection.Pair.Name.
	Keys map[Key]string
	// DefaultPort is the default port.
	DefaultPort uint16
	// NeedsDatabase means that accounts have no default database.
	NeedsDatabase bool
	// ParseProviderKeys parses the provider-specific keys and sets Settings.TLS. It may also set
	// Settings.Hosts.
	ParseProviderKeys func(s *Settings, o *load.Options) error
}

// Parse parses the connection string of o. Errors are of kind fault.Invalid. They quote no value,
// because a badly escaped password may end up in any of them.
func (syn *Syntax) Parse(o load.Options) (*Settings, error) {
	pairs, err := syn.parsePairs(strings.TrimSpace(o.Connection.ConnectionString))
	if err != nil {
		return nil, err
	}
	values, err := syn.resolveKeys(pairs)
	if err != nil {
		return nil, err
	}
	s := &Settings{
		Database: values[Database], User: values[User], Password: values[Password], Application: cmp.Or(values[Application], "Rookery ETL"),
		roots: o.RootCAs, Values: values,
	}
	for _, key := range []Key{Host, User, Database} {
		if values[key] == "" && (key != Database || syn.NeedsDatabase) {
			return nil, connection.Invalidf("ConnectionString has no %s: write it like %s", key, syn.Example)
		}
	}
	if err := cmp.Or(s.parseTimeouts(), s.parseRootCertificate(), syn.ParseProviderKeys(s, &o), s.applySystemRoots()); err != nil {
		return nil, err
	}
	if s.Hosts == nil {
		if s.Hosts, err = syn.parseHosts(values[Host], values[Port]); err != nil {
			return nil, err
		}
	}
	if o.RequireTLS {
		if s.TLS == Disable {
			return nil, ErrNeedsTLS
		}
		s.TLS = max(s.TLS, Require)
	}
	return s, nil
}

// ErrNeedsTLS is returned for a connection string that would send the data of an encrypted database
// in the clear.
var ErrNeedsTLS = connection.Invalidf("ConnectionString turns TLS off, but the database is encrypted: turn it " +
	"on, or set AllowEtlOnNonEncryptedChannel for the task")

// parsePairs splits a connection string into keys and values. The string is either a list such as
// "Host=db;User=etl", or a URL such as "postgres://etl:password@db1,db2/dw?sslmode=require".
func (syn *Syntax) parsePairs(text string) ([]connection.Pair, error) {
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL || strings.ContainsAny(scheme, "=;") {
		return connection.Pairs(text)
	}
	errBadURL := connection.Invalidf("ConnectionString is not a URL such as %s://user:password@host:%d/database: percent-encode special characters",
		syn.Schemes[0], syn.DefaultPort)
	// The host part may be a list, which package url cannot parse, so replace it with a
	// placeholder.
	end := strings.IndexAny(rest+"/", "/?#")
	start := strings.LastIndexByte(rest[:end], '@') + 1
	u, err := url.Parse(scheme + "://" + rest[:start] + "host" + rest[end:])
	if err != nil || !slices.Contains(syn.Schemes, u.Scheme) || strings.ContainsAny(rest[end:], "#") ||
		strings.Contains(u.EscapedPath(), "@") {
		return nil, errBadURL
	}
	hosts, hostsErr := url.PathUnescape(rest[start:end])
	// As in libpq, a plus sign is not a space.
	query, queryErr := url.ParseQuery(strings.ReplaceAll(u.RawQuery, "+", "%2B"))
	if errors.Join(hostsErr, queryErr) != nil {
		return nil, errBadURL
	}
	password, _ := u.User.Password()
	pairs := []connection.Pair{
		{Key: "host", Value: hosts},
		{Key: "user", Value: u.User.Username()},
		{Key: "password", Value: password},
		{Key: "db", Value: strings.TrimPrefix(u.Path, "/")},
	}
	for _, key := range slices.Sorted(maps.Keys(query)) {
		pairs = append(pairs, connection.Pair{Key: key, Value: query[key][len(query[key])-1]})
	}
	return pairs, nil
}

// resolveKeys returns the value of each Key set by the pairs; a later pair overrides an earlier
// one. It rejects unknown keys, and settings that a task cannot use.
func (syn *Syntax) resolveKeys(pairs []connection.Pair) (map[Key]string, error) {
	keysByName, values := map[string]Key{}, map[Key]string{}
	for _, keys := range []map[Key]string{commonKeys, syn.Keys} {
		for key, names := range keys {
			for name := range strings.FieldsSeq(names) {
				keysByName[name] = key
			}
		}
	}
	for i, p := range pairs {
		switch key := keysByName[p.Name()]; {
		case key == "":
			if suggestion := spelling.Suggest(p.Name(), slices.Sorted(maps.Keys(keysByName))...); suggestion != "" {
				return nil, connection.Invalidf("ConnectionString has the unknown key %q: did you mean %q?", p.Key, suggestion)
			}
			return nil, unknownKeyError(pairs, i, keysByName)
		case strings.Contains(p.Value, "\x00"):
			return nil, connection.Invalidf("%s has a NUL character", p.Key)
		case key == File && p.Value != "":
			return nil, connection.Invalidf("%s is not supported: a connection string cannot use files, sockets or client certificates of the node",
				p.Key)
		case key == IntegratedLogin && !IsFalse(p.Value):
			return nil, connection.Invalidf("%s is not supported: the node does not log in as itself; give a user name and a password",
				p.Key)
		case key == Unsupported && !IsFalse(p.Value):
			return nil, connection.Invalidf("%s is not supported: remove it", p.Key)
		default:
			values[key] = p.Value
		}
	}
	return values, nil
}

// unknownKeyError returns the error for the unknown key pairs[i]. It does not quote a key that
// follows the password, because that may be the rest of a password with a semicolon.
func unknownKeyError(pairs []connection.Pair, i int, keysByName map[string]Key) error {
	if i > 0 && keysByName[pairs[i-1].Name()] == Password {
		return connection.Invalidf("ConnectionString has an unknown key after the password: remove it, or put quotes around a password that has a semicolon")
	}
	return connection.Invalidf("ConnectionString has the unknown key %.64q: remove it", pairs[i].Key)
}

// IsFalse reports whether value is empty or a spelling of false.
func IsFalse(value string) bool {
	return slices.Contains([]string{"", "false", "no", "0"}, unicode15.ToLower(value))
}

// ParseChoice looks up the value of key in the choices map. It ignores case, whitespace, "-" and
// "_" in the value. The entry "" is the default. advice lists the valid values for the error
// message.
func ParseChoice[T any](s *Settings, key Key, advice string, choices map[string]T) (T, error) {
	choice, ok := choices[connection.Pair{Key: s.Values[key]}.Name()]
	if !ok {
		return choice, connection.Invalidf("%s has an unknown value: use %s", key, advice)
	}
	return choice, nil
}

func (s *Settings) parseTimeouts() error {
	s.ConnectTimeout, s.CommandTimeout = defaultConnectTimeout, defaultCommandTimeout
	for _, key := range []Key{ConnectTimeout, CommandTimeout} {
		switch seconds, err := strconv.ParseUint(s.Values[key], 10, 16); {
		case s.Values[key] == "":
		case err != nil:
			return connection.Invalidf("%s must be a number of seconds, 65535 at most", key)
		case key == CommandTimeout:
			s.CommandTimeout = time.Duration(seconds) * time.Second
		case seconds > 0:
			// Other clients take a connect timeout of 0 to mean "wait forever". Here 0 keeps the
			// default, because the task retries anyway.
			s.ConnectTimeout = time.Duration(seconds) * time.Second
		}
	}
	return nil
}

// parseRootCertificate replaces s.roots with the PEM certificates that the connection string
// contains, if any. The value "system" leaves s.roots unchanged.
func (s *Settings) parseRootCertificate() error {
	if s.Values[RootCertificate] == "" || s.Values[RootCertificate] == connection.SystemRoots {
		return nil
	}
	if s.roots = x509.NewCertPool(); !s.roots.AppendCertsFromPEM([]byte(s.Values[RootCertificate])) {
		return connection.Invalidf("%s cannot name a file of the node: give the certificate itself, from -----BEGIN CERTIFICATE----- on",
			RootCertificate)
	}
	return nil
}

// applySystemRoots selects VerifyFull if the connection string trusts the system's authorities, as
// libpq does. These sign certificates for any host, so a weaker mode would protect nothing.
func (s *Settings) applySystemRoots() error {
	if s.Values[RootCertificate] != connection.SystemRoots {
		return nil
	}
	if s.Values[SSLMode] != "" && s.TLS != VerifyFull {
		return connection.Invalidf("%s=system needs %s=VerifyFull: change or remove %[2]s", RootCertificate, SSLMode)
	}
	s.TLS = VerifyFull
	return nil
}

// parseHosts parses a list such as "db1,db2:5433,[::1]".
func (syn *Syntax) parseHosts(list, port string) (all []Address, _ error) {
	for text := range strings.SplitSeq(list, ",") {
		a, err := ParseAddress(text, cmp.Or(port, strconv.Itoa(int(syn.DefaultPort))))
		if err != nil {
			return nil, err
		}
		if all = append(all, a); len(all) > hostsMax {
			return nil, connection.Invalidf("Host lists more than %d hosts", hostsMax)
		}
	}
	return all, nil
}

// ParseAddress parses a host name or an IP address with an optional port. port is the default.
func ParseAddress(text, port string) (Address, error) {
	host := strings.TrimSpace(text)
	if h, p, err := net.SplitHostPort(host); err == nil {
		host, port = h, p
	}
	host = strings.Trim(host, "[]")
	if _, err := netip.ParseAddr(host); err != nil &&
		(host == "" || strings.Trim(unicode15.ToLower(host), "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "") {
		return Address{}, connection.Invalidf("Host must be a host name or an IP address: sockets and pipes of the node are not supported")
	}
	n, err := strconv.ParseUint(strings.TrimSpace(port), 10, 16)
	if err != nil || n == 0 {
		return Address{}, connection.Invalidf("the port must be a number from 1 to 65535")
	}
	return Address{Host: host, Port: uint16(n)}, nil
}
