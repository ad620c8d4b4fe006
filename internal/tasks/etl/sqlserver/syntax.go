package sqlserver

import (
	"cmp"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

const (
	encrypt                sql.Key = "Encrypt"
	trustServerCertificate sql.Key = "TrustServerCertificate"
	serverName             sql.Key = "HostNameInCertificate"
	failoverPartner        sql.Key = "Failover Partner"
	authentication         sql.Key = "Authentication"

	strict = "strict" // value of Encrypt: use TLS from the first byte
)

// syntax describes the connection strings of SqlClient, the .NET client library for SQL Server.
var syntax = sql.Syntax{
	Example:     "Server=db.example.com,1433;Database=dw;User ID=etl;Password=...",
	Schemes:     []string{"sqlserver", "mssql"},
	DefaultPort: 1433,
	Keys: map[sql.Key]string{
		encrypt: "encrypt", trustServerCertificate: "trustservercertificate", serverName: "hostnameincertificate",
		failoverPartner: "failoverpartner", authentication: "authentication",
		sql.RootCertificate: "rootcertificate certificate",
		sql.File:            "attachdbfilename extendedproperties initialfilename servercertificate",
		sql.Ignored: `multipleactiveresultsets multisubnetfailover applicationintent connectretrycount connectretryinterval loadbalancetimeout packetsize
			workstationid wsid poolblockingperiod transactionbinding typesystemversion transparentnetworkipresolution ipaddresspreference asynchronousprocessing`,
		sql.Unsupported: "userinstance replication contextconnection columnencryptionsetting",
	},
	ParseProviderKeys: func(s *sql.Settings, o *load.Options) error {
		_, err := sql.ParseChoice(s, authentication, "Sql Password, as Microsoft Entra ID is not supported",
			map[string]bool{"": true, "sqlpassword": true})
		return cmp.Or(err, parseHosts(s), parseTLS(s, o))
	},
}

// parseHosts sets s.Hosts to the server, followed by its failover partner if there is one.
func parseHosts(s *sql.Settings) error {
	for _, key := range []sql.Key{sql.Host, failoverPartner} {
		if s.Values[key] == "" {
			continue
		}
		a, err := parseDataSource(s.Values[key], s.Values[sql.Port])
		if err != nil {
			return err
		}
		s.Hosts = append(s.Hosts, a)
	}
	return nil
}

// parseDataSource parses [tcp:]host[\instance][,port]. portSetting, the value of the connection
// string's Port key, applies if text has no port. The instance name is used only if neither gives a
// port.
func parseDataSource(text, portSetting string) (sql.Address, error) {
	switch protocol, rest, _ := strings.Cut(text, ":"); unicode15.ToLower(protocol) {
	case "tcp":
		text = rest
	case "np", "lpc", "admin":
		return sql.Address{}, connection.Invalidf("Server specifies a protocol other than TCP, which is not supported")
	}
	text, explicitPort, _ := strings.Cut(text, ",")
	host, instance, _ := strings.Cut(text, `\`)
	if host == "." || strings.EqualFold(host, "(local)") {
		host = "localhost"
	}
	a, err := sql.ParseAddress(host, cmp.Or(explicitPort, portSetting, "1433"))
	if instance != "" && explicitPort == "" && portSetting == "" {
		a.Port, a.Instance = 0, instance
	}
	return a, err
}

// parseTLS sets s.TLS and s.ServerName as SqlClient would interpret the settings: Encrypt=True
// verifies the server's certificate unless TrustServerCertificate is set, and Encrypt=Strict always
// verifies it. parseTLS also converts the value of Encrypt to lower case, so that connect can
// compare it with the constant strict.
func parseTLS(s *sql.Settings, o *load.Options) (err error) {
	defaultMode := sql.VerifyFull
	if strings.EqualFold(o.Connection.FactoryName, "System.Data.SqlClient") && !o.RequireTLS {
		// Unlike its successor, Microsoft.Data.SqlClient, this library does not encrypt by default.
		defaultMode = sql.Prefer
	}
	s.TLS, err = sql.ParseChoice(s, encrypt, "True, False or Strict", map[string]sql.TLSMode{
		"": defaultMode, "true": sql.VerifyFull, "yes": sql.VerifyFull, "mandatory": sql.VerifyFull, strict: sql.VerifyFull,
		"false": sql.Prefer, "no": sql.Prefer, "optional": sql.Prefer, "disable": sql.Disable,
	})
	if err != nil {
		return err
	}
	trustsAnyCertificate, err := sql.ParseChoice(s, trustServerCertificate, "True or False", map[string]bool{"": false, "false": false, "no": false, "true": true, "yes": true})
	s.Values[encrypt], s.ServerName = unicode15.ToLower(s.Values[encrypt]), s.Values[serverName]
	switch {
	case s.TLS < sql.Require && o.RequireTLS:
		return sql.ErrNeedsTLS
	case s.TLS == sql.VerifyFull && trustsAnyCertificate && s.Values[encrypt] != strict:
		s.TLS = sql.Require
	}
	return err
}
