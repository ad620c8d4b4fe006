package task

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

const (
	// connectionPasswordVariable and connectionAPIKeyVariable are the environment variables that
	// supply a secret if no flag names a file for it.
	connectionPasswordVariable = "ROOKERY_CONNECTION_PASSWORD"
	connectionAPIKeyVariable   = "ROOKERY_CONNECTION_API_KEY"
)

// connectionFlags holds the flags of "connection-string put".
type connectionFlags struct {
	user, passwordFile, apiKeyFile, certFile, caFile string
	options                                          []string
	model                                            string
	dimensions                                       int
	// parquetTarget holds --ssh-key and --host-key for --parquet, whose location has the same form
	// as a backup target.
	parquetTarget targetFlags

	password, apiKey string // read from files or environment variables
}

// connectionSystem describes a flag that selects the kind of system that a connection string points
// to, such as --postgres.
type connectionSystem struct {
	flag, usage  string
	allowedFlags []string // the other flags that can be combined with this one
	// build returns the connection string, given the value of the flag.
	build func(f *connectionFlags, cmd *cobra.Command, db cli.Remote, value string) (connection.String, error)
}

// connectionSystems returns the systems that "connection-string put" supports. Each SQL system has
// a factory, the name of the .NET database provider by which the API identifies the system, and a
// userKey, the key of the user name in its connection strings.
func connectionSystems() []connectionSystem {
	loginFlags := []string{"user", "password-file"}
	sqlSystem := func(flag, product, factory, userKey string) connectionSystem {
		usage := fmt.Sprintf("a %s database: `text` such as 'Server=HOST;Database=NAME', or %s://HOST/NAME", product, flag)
		return connectionSystem{
			flag, usage, append(loginFlags, "option"),
			func(f *connectionFlags, _ *cobra.Command, _ cli.Remote, text string) (connection.String, error) {
				return f.buildSQL(text, factory, userKey)
			},
		}
	}
	return []connectionSystem{
		sqlSystem("postgres", "PostgreSQL", "Npgsql", "Username"),
		sqlSystem("mysql", "MySQL or MariaDB", "MySqlConnector.MySqlConnectorFactory", "User ID"),
		sqlSystem("sqlserver", "SQL Server", "Microsoft.Data.SqlClient", "User ID"),
		{
			"rookery", "a Rookery or RavenDB database: `URL/DATABASE`, or one for each node, separated by commas",
			[]string{"target-key-file", "target-cert", "target-ca"},
			(*connectionFlags).buildRookery,
		},
		{"kafka", "a Kafka cluster: `HOST:PORT`, or several, separated by commas", append(loginFlags, "option"), (*connectionFlags).buildKafka},
		{"rabbitmq", "a RabbitMQ server: `URL` such as amqps://HOST/VHOST", loginFlags, (*connectionFlags).buildRabbitMQ},
		{
			"elasticsearch", "an Elasticsearch or OpenSearch node: `URL`, or several, separated by commas",
			append(loginFlags, "target-key-file"), (*connectionFlags).buildElasticsearch,
		},
		{
			"openai", "an OpenAI-compatible API for embeddings: `URL` such as https://api.openai.com/v1",
			[]string{"model", "dimensions", "target-key-file"},
			(*connectionFlags).buildOpenAI,
		},
		{"ollama", "an Ollama server for embeddings: `URL` such as http://localhost:11434", []string{"model"}, (*connectionFlags).buildOllama},
		{"parquet", "the `target` for Parquet files", []string{"ssh-key", "host-key"}, (*connectionFlags).buildParquet},
		{"file", "a JSON `file` with a whole connection string, as 'show' prints it; - reads standard input", nil, (*connectionFlags).buildFromFile},
	}
}

func newConnectionStringPutCommand() *cobra.Command {
	var f connectionFlags
	cmd := cli.DatabaseCommand("put URL/DATABASE NAME", "Create or replace a connection string", cli.NonEmptyArgs(2, 2),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			c, err := f.connectionString(cmd, db)
			if err != nil {
				return err
			}
			c.Name = args[0]
			if err := c.Validate(); err != nil {
				return cli.Usagef("%v", err)
			}
			return cli.PrintIfOK(cmd, db.SendJSON(cmd.Context(), http.MethodPut, connectionStringsPath, nil, c.JSON(), nil),
				"Connection string %q saved: %s", c.Name, c.Location())
		})
	cmd.Long = "Create or replace a connection string, without connecting. Tasks that use it start again with it.\n\n" +
		"Other users can read the arguments of a process, so give secrets in a file, on standard input, or in " +
		connectionPasswordVariable + " or " + connectionAPIKeyVariable + ".\n" +
		"*** in place of a secret keeps the stored one, unless the server or the account has changed.\n" + targetHelp
	flags := cmd.Flags()
	for _, system := range connectionSystems() {
		flags.String(system.flag, "", system.usage)
	}
	flags.StringVar(&f.user, "user", "", "the user `name` at the target")
	flags.StringVar(&f.passwordFile, "password-file", "", "`file` with the password; - reads standard input")
	flags.StringArrayVar(&f.options, "option", nil, "`KEY=VALUE` for a SQL database or Kafka; may be repeated")
	flags.StringVar(&f.apiKeyFile, "target-key-file", "", "`file` with an API key of the target; - reads standard input")
	flags.StringVar(&f.model, "model", "", "`name` of the embedding model")
	flags.IntVar(&f.dimensions, "dimensions", 0, "`number` of dimensions, if the model can shorten its vectors")
	flags.StringVar(&f.certFile, "target-cert", "", "PEM `file` with a client certificate for the target, and its private key")
	flags.StringVar(&f.caFile, "target-ca", "", "PEM `file` with the certificate authority of the target")
	flags.StringVar(&f.parquetTarget.sshKey, "ssh-key", "", "`file` with the private key for SFTP")
	flags.StringVar(&f.parquetTarget.hostKey, "host-key", "", "`fingerprint` of the SFTP server's key: SHA256:...")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/connection-strings", cmd)
}

// connectionString checks that the flags select exactly one system and suit it, reads the secrets
// into f, and builds the connection string. The result has no name yet.
func (f *connectionFlags) connectionString(cmd *cobra.Command, db cli.Remote) (c connection.String, err error) {
	systems := connectionSystems()
	chosen := slices.DeleteFunc(slices.Clone(systems), func(s connectionSystem) bool { return !cmd.Flags().Changed(s.flag) })
	if len(chosen) != 1 {
		return c, cli.Usagef("give one of --postgres, --mysql, --sqlserver, --rookery, --kafka, --rabbitmq, --elasticsearch, --openai, --ollama, --parquet and --file")
	}
	system := chosen[0]
	for _, other := range systems {
		for _, flag := range other.allowedFlags {
			if cmd.Flags().Changed(flag) && !slices.Contains(system.allowedFlags, flag) {
				return c, cli.Usagef("--%s cannot be combined with --%s", flag, system.flag)
			}
		}
	}
	if f.password, err = readSecretOrEnv(cmd, f.passwordFile, connectionPasswordVariable); err != nil {
		return c, err
	}
	if f.apiKey, err = readSecretOrEnv(cmd, f.apiKeyFile, connectionAPIKeyVariable); err != nil {
		return c, err
	}
	return system.build(f, cmd, db, cmd.Flag(system.flag).Value.String())
}

// readSecretOrEnv reads a secret from file, without trailing line breaks. It reads standard input
// if file is "-", and the environment variable if file is empty.
func readSecretOrEnv(cmd *cobra.Command, file, variable string) (secret string, err error) {
	switch file {
	case "":
		return os.Getenv(variable), nil
	case "-":
		if in, ok := cmd.InOrStdin().(*os.File); ok && cli.IsTerminal(in) {
			return "", cli.Usagef("a terminal would show the secret: pipe it to standard input, name a file, or set %s", variable)
		}
		secret, err = cli.ReadSecret(cmd.InOrStdin(), "")
	default:
		secret, err = cli.ReadSecret(nil, file)
	}
	if secret = strings.TrimRight(secret, "\r\n"); err == nil && secret == "" {
		err = cli.Usagef("the secret in %q is empty", file)
	}
	return secret, err
}

// optionPairs parses the values of --option. An error names an invalid option by its position, and
// does not quote the option, which may hold a secret.
func (f *connectionFlags) optionPairs() (pairs [][2]string, err error) {
	for i, option := range f.options {
		key, value, ok := strings.Cut(option, "=")
		if !ok || key == "" || strings.Contains(key, ";") {
			return nil, cli.Usagef("--option number %d must have the form KEY=VALUE", i+1)
		}
		pairs = append(pairs, [2]string{key, value})
	}
	return pairs, nil
}

// buildSQL returns the connection string of a SQL database. text is either a URL or KEY=VALUE pairs
// separated by semicolons. The user, the password and the options are appended as further pairs,
// except for those with an empty value.
func (f *connectionFlags) buildSQL(text, factory, userKey string) (c connection.String, err error) {
	var pairs [][2]string
	if scheme, _, ok := strings.Cut(text, "://"); ok && !strings.Contains(scheme, "=") {
		if pairs, err = f.pairsFromURL(text, factory); err != nil {
			return c, err
		}
		text = ""
	}
	options, err := f.optionPairs()
	for _, p := range slices.Concat(pairs, [][2]string{{userKey, f.user}, {"Password", f.password}}, options) {
		if p[1] != "" {
			text = strings.TrimLeft(strings.TrimRight(text, "; ")+";", ";") + p[0] + "=" + connection.Quote(p[1])
		}
	}
	return connection.String{Type: connection.SQL, ConnectionString: text, FactoryName: factory}, err
}

// pairsFromURL converts the URL of a SQL database to the key-value pairs of a connection string. It
// stores the URL's user and password in f, unless f already has them. SQL Server, whose factory
// ends in "SqlClient", has no key Port, and takes Server=HOST,PORT instead.
func (f *connectionFlags) pairsFromURL(text, factory string) ([][2]string, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" { // Do not return the parse error, which would quote the password.
		return nil, cli.Usagef("the URL must have the form postgres://USER@HOST:PORT/DATABASE")
	}
	password, _ := u.User.Password()
	f.user, f.password = cmp.Or(f.user, u.User.Username()), cmp.Or(f.password, password)
	pairs := [][2]string{{"Server", u.Hostname()}, {"Port", u.Port()}, {"Database", strings.TrimPrefix(u.Path, "/")}}
	if strings.HasSuffix(factory, "SqlClient") && u.Port() != "" {
		pairs[0][1], pairs[1][1] = u.Hostname()+","+u.Port(), ""
	}
	for _, key := range slices.Sorted(maps.Keys(u.Query())) {
		pairs = append(pairs, [2]string{key, u.Query().Get(key)})
	}
	return pairs, nil
}

func (f *connectionFlags) buildRookery(_ *cobra.Command, _ cli.Remote, list string) (connection.String, error) {
	c := connection.String{Type: connection.Raven, APIKey: f.apiKey}
	for address := range strings.SplitSeq(list, ",") {
		remote, err := cli.ParseDatabaseURL(strings.TrimSpace(address))
		if err != nil {
			return c, err
		}
		if c.Database != "" && !strings.EqualFold(c.Database, remote.Name) {
			return c, cli.Usagef("--rookery names the databases %q and %q: all URLs must name the same database", c.Database, remote.Name)
		}
		c.Database, c.URLs = remote.Name, append(c.URLs, remote.Server().BaseURL)
	}
	for field, file := range map[*string]string{&c.Certificate: f.certFile, &c.Authority: f.caFile} {
		if file == "" {
			continue
		}
		text, err := os.ReadFile(file)
		if *field = string(text); err != nil {
			return c, err
		}
		if !strings.Contains(*field, "-----BEGIN CERTIFICATE-----") {
			return c, cli.Usagef("%s has no certificate in PEM", file)
		}
	}
	return c, nil
}

// buildKafka returns the connection string of a Kafka cluster. A user or password selects SASL
// PLAIN over TLS, which --option can override.
func (f *connectionFlags) buildKafka(_ *cobra.Command, _ cli.Remote, servers string) (connection.String, error) {
	options := map[string]string{}
	if f.user != "" || f.password != "" {
		options = map[string]string{
			"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.username": f.user, "sasl.password": f.password,
		}
	}
	pairs, err := f.optionPairs()
	for _, p := range pairs {
		// sasl.mechanisms is an alias of sasl.mechanism. Use one name, so that it overrides the
		// default above.
		options[strings.Replace(p[0], "sasl.mechanisms", "sasl.mechanism", 1)] = p[1]
	}
	kafka := &connection.KafkaSettings{BootstrapServers: servers, ConnectionOptions: options}
	return connection.String{
		Type: connection.Queue, BrokerType: connection.Kafka, Kafka: kafka,
	}, err
}

// buildRabbitMQ puts the user and the password from the flags into the URL. The password "***"
// tells the server to keep the stored secret, so its percent-encoding is undone.
func (f *connectionFlags) buildRabbitMQ(_ *cobra.Command, _ cli.Remote, address string) (connection.String, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "amqp" && u.Scheme != "amqps" {
		return connection.String{}, cli.Usagef("--rabbitmq must be a URL such as amqps://USER@HOST/VHOST")
	}
	if password, _ := u.User.Password(); f.user != "" || f.password != "" {
		u.User = url.UserPassword(cmp.Or(f.user, u.User.Username()), cmp.Or(f.password, password))
		address = strings.Replace(u.String(), ":%2A%2A%2A@", ":***@", 1)
	}
	rabbit := &connection.RabbitMQSettings{ConnectionString: address}
	return connection.String{
		Type: connection.Queue, BrokerType: connection.RabbitMQ, RabbitMQ: rabbit,
	}, nil
}

// buildElasticsearch returns the connection string of an Elasticsearch cluster. A user takes
// precedence over an API key. The key is either ID:KEY or, without a colon, in Elasticsearch's
// encoded form.
func (f *connectionFlags) buildElasticsearch(_ *cobra.Command, _ cli.Remote, nodes string) (connection.String, error) {
	c := connection.String{
		Type:  connection.ElasticSearch,
		Nodes: strings.Split(strings.ReplaceAll(nodes, " ", ""), ","),
	}
	switch id, key, hasID := strings.Cut(f.apiKey, ":"); {
	case f.user != "":
		c.Authentication = &connection.ElasticAuthentication{Basic: &connection.ElasticBasic{Username: f.user, Password: f.password}}
	case hasID:
		c.Authentication = &connection.ElasticAuthentication{APIKey: &connection.ElasticAPIKey{ID: id, Key: key}}
	case f.apiKey != "":
		c.Authentication = &connection.ElasticAuthentication{APIKey: &connection.ElasticAPIKey{Encoded: f.apiKey}}
	case f.password != "":
		return c, cli.Usagef("a password needs --user")
	}
	return c, nil
}

func (f *connectionFlags) buildOpenAI(_ *cobra.Command, _ cli.Remote, endpoint string) (connection.String, error) {
	c := connection.String{
		Type:   connection.AI,
		OpenAI: &connection.OpenAISettings{APIKey: f.apiKey, Endpoint: endpoint, Model: f.model, Dimensions: f.dimensions},
	}
	return c, nil
}

func (f *connectionFlags) buildOllama(_ *cobra.Command, _ cli.Remote, uri string) (connection.String, error) {
	c := connection.String{
		Type:   connection.AI,
		Ollama: &connection.OllamaSettings{URI: uri, Model: f.model},
	}
	return c, nil
}

func (f *connectionFlags) buildParquet(_ *cobra.Command, db cli.Remote, location string) (connection.String, error) {
	dest, err := f.parquetTarget.destination(db.BaseURL, location)
	return connection.String{
		Type: connection.Olap, Local: dest.Local, S3: dest.S3, Azure: dest.Azure, SFTP: dest.SFTP,
	}, err
}

func (f *connectionFlags) buildFromFile(cmd *cobra.Command, _ cli.Remote, name string) (connection.String, error) {
	text, err := cli.ReadFileOrStdin(cmd.InOrStdin(), name)
	if err != nil {
		return connection.String{}, err
	}
	return connection.Parse(text)
}
