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
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Settings are what a connection string says. Libraries get these and never the text, in which they would follow paths and names of services.
type Settings struct {
	Hosts                          []Address
	Database, User, Password       string
	Application                    string
	ConnectTimeout, CommandTimeout time.Duration // the latter may be 0: none
	TLS                            TLSMode
	ServerName                     string // in its certificate, if that is not the host
	roots                          *x509.CertPool

	Others map[Key]string // all values, for the keys of a provider's own
}

// Address is where a server listens.
type Address struct {
	Host     string
	Port     uint16
	Instance string // of SQL Server; its port is asked for if that is 0
}

func (a Address) String() string {
	if a.Port == 0 {
		return a.Host + `\` + a.Instance
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(int(a.Port)))
}

// Key is what a key of a connection string means, by its name in messages.
type Key string

// The keys of all providers.
const (
	Host           Key = "Host"
	Port           Key = "Port"
	Database       Key = "Database"
	User           Key = "Username"
	Password       Key = "Password"
	Application    Key = "Application Name"
	ConnectTimeout Key = "Connect Timeout"
	CommandTimeout Key = "Command Timeout"
	SSLMode        Key = "SSL Mode"
	Authority      Key = "Root Certificate"

	Ignored  Key = "ignored"     // it tunes what a task does not use, such as a pool
	File     Key = "file"        // refused
	OwnLogin Key = "own login"   // refused unless it is false
	Foreign  Key = "unsupported" // likewise
)

var commonKeys = map[Key]string{
	Host: "host server datasource address addr networkaddress", Port: "port", Database: "database db dbname initialcatalog",
	User: "username userid user uid", Password: "password pwd psw", Application: "applicationname app appname",
	ConnectTimeout: "timeout connecttimeout connectiontimeout", CommandTimeout: "commandtimeout defaultcommandtimeout",
	OwnLogin: "integratedsecurity trustedconnection",
	Ignored: `pooling minpoolsize maxpoolsize minimumpoolsize maximumpoolsize connectionlifetime connectionidlelifetime connectionidletimeout connectionreset
		keepalive enlist persistsecurityinfo cancellationtimeout`,
}

// Syntax is how the connection strings of a provider are written.
type Syntax struct {
	Example string
	Schemes []string       // of URLs
	Keys    map[Key]string // their names besides the common ones, as connection.Pair.Name has them, with blanks between them
	Port    uint16
	// NeedsDatabase says that an account has no database by default.
	NeedsDatabase bool
	// Finish reads the provider's own keys, and sets TLS. It may set Hosts.
	Finish func(s *Settings, o *load.Options) error
}

// Parse reads the connection string of o. Errors are of kind fault.Invalid, and quote no value: a password may have ended up anywhere.
func (x *Syntax) Parse(o load.Options) (*Settings, error) {
	pairs, err := x.pairs(strings.TrimSpace(o.Connection.ConnectionString))
	if err != nil {
		return nil, err
	}
	v, err := x.values(pairs)
	if err != nil {
		return nil, err
	}
	s := &Settings{Database: v[Database], User: v[User], Password: v[Password], Application: cmp.Or(v[Application], "Rookery ETL"), roots: o.RootCAs, Others: v}
	for _, key := range []Key{Host, User, Database} {
		if v[key] == "" && (key != Database || x.NeedsDatabase) {
			return nil, connection.Invalidf("ConnectionString has no %s: write it like %s", key, x.Example)
		}
	}
	if err := cmp.Or(s.readTimeouts(), s.readAuthority(), x.Finish(s, &o)); err != nil {
		return nil, err
	}
	if s.Hosts == nil {
		if s.Hosts, err = x.hosts(v[Host], v[Port]); err != nil {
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

// ErrNeedsTLS refuses a connection string that would send an encrypted database in the clear.
var ErrNeedsTLS = connection.Invalidf("ConnectionString turns TLS off, but the database is encrypted: turn it on, or set AllowEtlOnNonEncryptedChannel for the task")

func (x *Syntax) pairs(text string) ([]connection.Pair, error) {
	scheme, rest, isURL := strings.Cut(text, "://")
	if !isURL || strings.ContainsAny(scheme, "=;") {
		return connection.Pairs(text)
	}
	bad := connection.Invalidf("ConnectionString is not a URL such as %s://user:password@host:%d/database: percent-encode special characters", x.Schemes[0], x.Port)
	// The hosts may be a list, which package url does not read.
	end := strings.IndexAny(rest+"/", "/?#")
	start := strings.LastIndexByte(rest[:end], '@') + 1
	u, err := url.Parse(scheme + "://" + rest[:start] + "host" + rest[end:])
	if err != nil || !slices.Contains(x.Schemes, u.Scheme) || strings.ContainsAny(rest[end:], "#") || strings.Contains(u.EscapedPath(), "@") {
		return nil, bad
	}
	hosts, err1 := url.PathUnescape(rest[start:end])
	query, err2 := url.ParseQuery(strings.ReplaceAll(u.RawQuery, "+", "%2B")) // as libpq: a plus is no blank
	if errors.Join(err1, err2) != nil {
		return nil, bad
	}
	password, _ := u.User.Password()
	pairs := []connection.Pair{{Key: "host", Value: hosts}, {Key: "user", Value: u.User.Username()}, {Key: "password", Value: password}, {Key: "db", Value: strings.TrimPrefix(u.Path, "/")}}
	for _, key := range slices.Sorted(maps.Keys(query)) {
		pairs = append(pairs, connection.Pair{Key: key, Value: query[key][len(query[key])-1]})
	}
	return pairs, nil
}

func (x *Syntax) values(pairs []connection.Pair) (map[Key]string, error) {
	meanings, values := map[string]Key{}, map[Key]string{}
	for _, keys := range []map[Key]string{commonKeys, x.Keys} {
		for key, names := range keys {
			for name := range strings.FieldsSeq(names) {
				meanings[name] = key
			}
		}
	}
	for i, p := range pairs {
		switch key := meanings[p.Name()]; {
		case key == "":
			if meant := spelling.Meant(p.Name(), slices.Sorted(maps.Keys(meanings))...); meant != "" {
				return nil, connection.Invalidf("ConnectionString has the unknown key %q: did you mean %q?", p.Key, meant)
			}
			return nil, unknownKey(pairs, i, meanings)
		case strings.Contains(p.Value, "\x00"):
			return nil, connection.Invalidf("%s has a NUL character", p.Key)
		case key == File && p.Value != "":
			return nil, connection.Invalidf("%s is not supported: a connection string cannot use files, sockets or client certificates of the node", p.Key)
		case key == OwnLogin && !IsFalse(p.Value):
			return nil, connection.Invalidf("%s is not supported: the node does not log in as itself; give a user name and a password", p.Key)
		case key == Foreign && !IsFalse(p.Value):
			return nil, connection.Invalidf("%s is not supported: remove it", p.Key)
		default:
			values[key] = p.Value
		}
	}
	return values, nil
}

// unknownKey does not repeat what may be the rest of a password with a semicolon.
func unknownKey(pairs []connection.Pair, i int, meanings map[string]Key) error {
	if i > 0 && meanings[pairs[i-1].Name()] == Password {
		return connection.Invalidf("ConnectionString has an unknown key after the password: remove it, or put quotes around a password that has a semicolon")
	}
	return connection.Invalidf("ConnectionString has the unknown key %.64q: remove it", pairs[i].Key)
}

// IsFalse tells whether a value switches something off.
func IsFalse(value string) bool {
	return slices.Contains([]string{"", "false", "no", "0"}, strings.ToLower(value))
}

// Choose returns what the value of a key stands for, in any case and without "-" and "_". The entry "" is the default; advice lists the others.
func Choose[T any](s *Settings, key Key, advice string, choices map[string]T) (T, error) {
	choice, ok := choices[connection.Pair{Key: s.Others[key]}.Name()]
	if !ok {
		return choice, connection.Invalidf("%s has an unknown value: use %s", key, advice)
	}
	return choice, nil
}

func (s *Settings) readTimeouts() error {
	s.ConnectTimeout, s.CommandTimeout = connectTimeout, commandTimeout
	for _, key := range []Key{ConnectTimeout, CommandTimeout} {
		switch seconds, err := strconv.ParseUint(s.Others[key], 10, 16); {
		case s.Others[key] == "":
		case err != nil:
			return connection.Invalidf("%s must be a number of seconds, 65535 at most", key)
		case key == CommandTimeout:
			s.CommandTimeout = time.Duration(seconds) * time.Second
		case seconds > 0: // the task tries again anyway
			s.ConnectTimeout = time.Duration(seconds) * time.Second
		}
	}
	return nil
}

func (s *Settings) readAuthority() error {
	if s.Others[Authority] == "" || s.Others[Authority] == "system" {
		return nil
	}
	if s.roots = x509.NewCertPool(); !s.roots.AppendCertsFromPEM([]byte(s.Others[Authority])) {
		return connection.Invalidf("%s cannot name a file of the node: give the certificate itself, from -----BEGIN CERTIFICATE----- on", Authority)
	}
	return nil
}

// hosts reads a list such as "db1,db2:5433,[::1]".
func (x *Syntax) hosts(list, port string) (all []Address, _ error) {
	for text := range strings.SplitSeq(list, ",") {
		a, err := ParseAddress(text, cmp.Or(port, strconv.Itoa(int(x.Port))))
		if err != nil {
			return nil, err
		}
		if all = append(all, a); len(all) > hostsMax {
			return nil, connection.Invalidf("Host lists more than %d hosts", hostsMax)
		}
	}
	return all, nil
}

// ParseAddress reads a name or an IP address, which may have a port of its own.
func ParseAddress(text, port string) (Address, error) {
	host := strings.TrimSpace(text)
	if h, p, err := net.SplitHostPort(host); err == nil {
		host, port = h, p
	}
	host = strings.Trim(host, "[]")
	if _, err := netip.ParseAddr(host); err != nil && (host == "" || strings.Trim(strings.ToLower(host), "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "") {
		return Address{}, connection.Invalidf("Host must be a host name or an IP address: sockets and pipes of the node are not supported")
	}
	n, err := strconv.ParseUint(strings.TrimSpace(port), 10, 16)
	if err != nil || n == 0 {
		return Address{}, connection.Invalidf("the port must be a number from 1 to 65535")
	}
	return Address{Host: host, Port: uint16(n)}, nil
}
