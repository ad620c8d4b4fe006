package mysql

import (
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// protocol is the key that selects the transport. In MySQL's .NET providers, the values "socket"
// and "sockets" mean TCP, not a Unix socket.
const protocol sql.Key = "Protocol"

// syntax describes the connection strings of MySqlConnector and Connector/NET.
var syntax = sql.Syntax{
	Example:     "Server=db.example.com;Port=3306;Database=dw;User ID=etl;Password=...",
	Schemes:     []string{"mysql", "mariadb"},
	DefaultPort: 3306, NeedsDatabase: true,
	Keys: map[sql.Key]string{
		protocol: "protocol connectionprotocol", sql.SSLMode: "sslmode", sql.RootCertificate: "sslca cacertificatefile",
		sql.File: "certificatefile certificatepassword certificatestorelocation certificatethumbprint sslcert " +
			"sslkey serverrsapublickeyfile pipe pipename socket",
		sql.Ignored: `charset characterset allowpublickeyretrieval allowuservariables allowzerodatetime convertzerodatetime treattinyasboolean oldguids guidformat
			datetimekind useaffectedrows usecompression compress usexatransactions autoenlist ignorecommandtransaction ignoreprepare interactive interactivesession
			loadbalance nobackslashescapes pipelining`,
		sql.Unsupported: "allowloadlocalinfile allowloadlocalinfileinpath allowallfiles tlsversion tlsciphersuites",
	},
	ParseProviderKeys: func(s *sql.Settings, _ *load.Options) (err error) {
		if _, err := sql.ParseChoice(s, protocol, "TCP, as sockets and pipes of the node are not supported", map[string]bool{"": true, "tcp": true, "socket": true, "sockets": true}); err != nil {
			return err
		}
		s.TLS, err = sql.ParseChoice(s, sql.SSLMode, "None, Preferred, Required, VerifyCA or VerifyFull", map[string]sql.TLSMode{
			"": sql.Prefer, "none": sql.Disable, "disabled": sql.Disable, "preferred": sql.Prefer, "required": sql.Require,
			"verifyca": sql.VerifyCA, "verifyfull": sql.VerifyFull, "verifyidentity": sql.VerifyFull,
		})
		return err
	},
}
