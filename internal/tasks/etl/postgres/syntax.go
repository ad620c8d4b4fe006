package postgres

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// Keys that are specific to PostgreSQL. The first three are also the names of server settings.
const (
	searchPath     sql.Key = "search_path"
	timeZone       sql.Key = "TimeZone"
	options        sql.Key = "options"
	channelBinding sql.Key = "Channel Binding"
)

// syntax describes the connection strings of Npgsql and the URLs of libpq.
var syntax = sql.Syntax{
	Example:     "Host=db.example.com;Port=5432;Database=dw;Username=etl;Password=...",
	Schemes:     []string{"postgresql", "postgres"},
	DefaultPort: 5432,
	Keys: map[sql.Key]string{
		searchPath: "searchpath", timeZone: "timezone", options: "options", channelBinding: "channelbinding",
		sql.SSLMode: "sslmode", sql.RootCertificate: "rootcertificate sslrootcert",
		sql.File: "passfile service servicefile sslcertificate sslcert sslkey sslpassword sslcrl",
		sql.Ignored: `trustservercertificate clientencoding encoding includeerrordetail includeerrordetails logparameters connectionpruninginterval tcpkeepalive
			tcpkeepalivetime tcpkeepaliveinterval readbuffersize writebuffersize socketreceivebuffersize socketsendbuffersize maxautoprepare autoprepareminusages
			noresetonclose multiplexing targetsessionattributes targetsessionattrs loadbalancehosts hostrecheckseconds servercompatibilitymode loadtablecomposites`,
		sql.Unsupported: "checkcertificaterevocation",
	},
	ParseProviderKeys: func(s *sql.Settings, _ *load.Options) (err error) {
		s.Values[channelBinding], err = sql.ParseChoice(s, channelBinding, "Disable, Prefer or Require", map[string]string{
			"": "prefer", "disable": "disable", "prefer": "prefer", "require": "require",
		})
		if err != nil {
			return err
		}
		s.TLS, err = sql.ParseChoice(s, sql.SSLMode, "Disable, Prefer, Require, VerifyCA or VerifyFull", map[string]sql.TLSMode{
			"": sql.Prefer, "disable": sql.Disable, "allow": sql.Prefer, "prefer": sql.Prefer, "require": sql.Require,
			"verifyca": sql.VerifyCA, "verifyfull": sql.VerifyFull,
		})
		if s.TLS == sql.Require && s.Values[sql.RootCertificate] != "" {
			s.TLS = sql.VerifyCA // as libpq does
		}
		return err
	},
}
