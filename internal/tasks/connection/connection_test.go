package connection_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

func mustParse(t *testing.T, text string) connection.String {
	t.Helper()
	c, err := connection.ParseAs([]byte(text), "", "n")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func sqlJSON(factory, text string) string {
	quoted, _ := json.Marshal(text)
	return `{"Type":"Sql","FactoryName":"` + factory + `","ConnectionString":` + string(quoted) + `}`
}

func rabbitJSON(url string) string {
	return `{"Type":"Queue","BrokerType":"rabbitmq","RabbitMqConnectionSettings":{"ConnectionString":"` + url + `"}}`
}

func kafkaJSON(servers, options string) string {
	return `{"Type":"Queue","BrokerType":"Kafka","KafkaConnectionSettings":{"BootstrapServers":"` + servers + `","ConnectionOptions":{` + options + `}}}`
}

// In each case, want is either all pairs, written as name<value>, or a part of the error. An error
// must never quote the password, hunter2.
func TestPairs_ParsesQuotesAndReportsPositions(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		pairs, err := connection.Pairs(text)
		got := ""
		for _, p := range pairs {
			got += p.Name() + "<" + p.Value + ">"
		}
		if err != nil {
			got = err.Error()
		}
		if err == nil && got != want || !strings.Contains(got, want) || err != nil && strings.Contains(got, "hunter") {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	check(` Host = db ;; User ID=a b;Empty=;Last=x=y`, "host<db>userid<a b>empty<>last<x=y>")
	check(`A='x;''y"' ; B=" z""";C=it's`, `a<x;'y">b< z">c<it's>`)
	check(`Password=a;hunter2`, "no key=value at byte 12")
	check(`Password='hunter2`, "quote at byte 10")
	check(`Password='a'hunter2`, "semicolon at byte 13")
}

// secretCases lists connection strings with the secret hunter2 in every position that can hold a
// secret. Each case has the JSON, the expected driver ("" if there is none), and the expected
// location ("" if the whole string has to be masked).
var secretCases = []struct{ text, driver, location string }{
	{sqlJSON("Npgsql", `Host=db;Database=dw;Password='a;hunter2';SSL Password=hunter2;PWD=hunter2;pwd=hunter2b`), connection.PostgreSQLDriver, "db:5432/dw"},
	{sqlJSON("MySql.Data.MySqlClient", `Server=::1;Port=3307;Uid=u;Pwd=hunter2`), connection.MySQLDriver, "[::1]:3307"},
	{sqlJSON("Microsoft.Data.SqlClient", `Data Source=tcp:db,1433;Initial Catalog=dw;Access Token=hunter2`), connection.SQLServerDriver, "tcp:db,1433/dw"},
	{sqlJSON("Npgsql", `postgres://u:hunter2/#@x@db:5433/dw?sslpassword=hunter2`), connection.PostgreSQLDriver, "postgres://db:5433/dw"},
	{sqlJSON("Npgsql", `postgres://db/dw?password=a@hunter2`), connection.PostgreSQLDriver, ""},
	{sqlJSON("Npgsql", `host=db password=hunter2`), connection.PostgreSQLDriver, ""},
	{sqlJSON("MySqlConnector.MySqlConnectorFactory", `u:hunter2@tcp(db)/dw?tls=true`), connection.MySQLDriver, ""},
	{sqlJSON("Oracle.ManagedDataAccess.Client", `scott/hunter2@db`), "", ""},
	{rabbitJSON("amqps://u:hunter2@mq/vhost"), connection.RabbitMQDriver, "amqps://mq/vhost"},
	{rabbitJSON("u:hunter2@mq"), connection.RabbitMQDriver, "mq"},
	{
		kafkaJSON("k:9092", `"sasl.password":"hunter2","ssl.key.pem":"hunter2","sasl.oauthbearer.client.secret":"hunter2","x":"-----BEGIN PRIVATE KEY hunter2"`),
		connection.KafkaDriver, "k:9092",
	},
	{
		`{"Type":"Raven","Database":"b","TopologyDiscoveryUrls":["https://b/"],"ApiKey":"hunter2","Certificate":"hunter2"}`,
		connection.RookeryDriver, "https://b/databases/b",
	},
	{`{"Type":"Olap","S3Settings":{"BucketName":"b","AwsSecretKey":"hunter2"},"FtpSettings":{"Password":"hunter2"}}`, connection.ParquetDriver, "s3://b"},
	{`{"Type":"ElasticSearch","Nodes":["https://u:hunter2@es"],"Authentication":{"ApiKey":{"ApiKey":"hunter2","EncodedApiKey":"hunter2"},"Basic":{"Password":"hunter2"},
		"Certificate":{"CertificatesBase64":["hunter2"]}}}`, connection.ElasticsearchDriver, "https://es"},
}

func TestString_RedactsAndRestoresSecrets(t *testing.T) {
	for _, test := range secretCases {
		c := mustParse(t, test.text)
		before := string(c.JSON())
		redacted, secrets := c.Split()
		redacted = mustParse(t, string(redacted.JSON()))
		if all := fmt.Sprintf("%s %v %+v %s", redacted.JSON(), c, &c, c.RedactText(fmt.Sprint(secrets))); strings.Contains(all, "hunter2") {
			t.Errorf("%s leaks its secret in %s", test.text, all)
		}
		driver, _ := c.Driver()
		if err := errors.Join(c.Validate(), redacted.Validate()); err != nil || driver != test.driver || strings.Trim(c.Location(), "*") != test.location {
			t.Errorf("%s: driver = %q, location = %q, Validate() = %v; want the values in the table and no error", test.text, driver, c.Location(), err)
		}
		joined, err := redacted.Join(secrets)
		restored, restoreErr := redacted.WithSecretsOf(redacted, secrets)
		if string(joined.JSON()) != before || string(restored.JSON()) != before || string(c.JSON()) != before {
			t.Errorf("want the original %s; Join() = %s (%v), WithSecretsOf() = %s (%v)", before, joined.JSON(), err, restored.JSON(), restoreErr)
		}
		if _, err := redacted.WithSecretsOf(connection.String{}, nil); fault.Of(err) != fault.Invalid {
			t.Errorf("%s without stored secrets: WithSecretsOf() = %v, want an Invalid error", redacted.JSON(), err)
		}
	}
}

// checkEdit acts as a client that reads the masked JSON of text, replaces a substring, and sends it
// back. wantKept is whether the stored secret is then restored.
//
// Renaming Password to Pwd fails because no secret is stored under the new key. The certificate
// "ours" is the stored one, and "mine" is another. "u:@other/@es" looks like a new password, but
// names another host.
func TestString_KeepsASecretOnlyForTheSameRecipient(t *testing.T) {
	checkEdit := func(text, from, to string, wantKept bool) {
		t.Helper()
		old, secrets := mustParse(t, text).Split()
		c, err := mustParse(t, strings.Replace(string(old.JSON()), from, to, 1)).WithSecretsOf(old, secrets)
		if (err == nil) != wantKept || wantKept != strings.Contains(string(c.JSON()), "hunter2") {
			t.Errorf("replacing %s with %s: WithSecretsOf() = %s, %v; want the secret only if its key and its recipient are the same", from, to, c.JSON(), err)
		}
	}
	pg := sqlJSON("Npgsql", "Host=db;Database=dw;SSL Mode=VerifyFull;Password=hunter2")
	checkEdit(pg, "Database=dw", "Database=other;Timeout=3", true)
	checkEdit(pg, "***", "'***'", true)
	checkEdit(pg, "Host=db", "Host=other", false)
	checkEdit(pg, "***", "***;Server=other", false)
	checkEdit(pg, "***", "***;Port=1", false)
	checkEdit(pg, "VerifyFull", "Disable", false)
	checkEdit(pg, "Password", "Pwd", false)
	checkEdit(pg, "Npgsql", "MySql.Data.MySqlClient", false)
	checkEdit(rabbitJSON("amqps://u:hunter2@mq/"), "@mq", "@other", false)
	checkEdit(rabbitJSON("amqps://u:hunter2@mq/"), "amqps", "amqp", false)
	kafka := kafkaJSON("k:9092", `"sasl.password":"hunter2"`)
	checkEdit(kafka, `"sasl.`, `"linger.ms":"5","sasl.`, true)
	checkEdit(kafka, `"sasl.`, `"bootstrap.servers":"other","sasl.`, false)
	checkEdit(kafka, "k:9092", "other:9092", false)
	raven := `{"Type":"Raven","Database":"b","TopologyDiscoveryUrls":["https://b"],"ApiKey":"hunter2"}`
	checkEdit(raven, `"https://b"`, `"https://b","https://other"`, false)
	checkEdit(raven, `"ApiKey"`, `"Authority":"mine","ApiKey"`, false)
	checkEdit(`{"Type":"ElasticSearch","Nodes":["https://es"],"Authentication":{"Basic":{"Password":"hunter2"}}}`, "//es", "//other", false)
	es := `{"Type":"ElasticSearch","Nodes":["https://u:p@es"],"Authentication":{"Basic":{"Password":"hunter2"},"Certificate":{"CertificatesBase64":["ours"]}}}`
	checkEdit(es, `["***"]`, `["ours"]`, true)
	checkEdit(es, `["***"]`, `["mine"]`, false)
	checkEdit(es, `["***"]`, `[]`, false)
	checkEdit(es, "u:***@es", "u:@other/@es", false)
	checkEdit(`{"Type":"Olap","S3Settings":{"AwsSecretKey":"hunter2"}}`, `"CustomServerUrl":""`, `"CustomServerUrl":"https://other"`, false)
}

func TestString_RejectsInvalidWithHint(t *testing.T) {
	for text, want := range map[string]string{
		`{"Type":"Snowflake"}`:                                                            "use Raven, Sql",
		`{"Type":"Sql","ConnectionString":7}`:                                             "ConnectionString cannot be this number",
		`{"Type":"Sql","ConnectionString":hunter2}`:                                       "not valid JSON at byte",
		`{"Type":"Queue","BrokerType":"AmazonSqs"}`:                                       "supports Kafka and RabbitMq",
		sqlJSON("", "Host=db"):                                                            "FactoryName is missing",
		sqlJSON("Npgsql", "Password=a;hunter2"):                                           "at byte 12",
		sqlJSON("Oracle.ManagedDataAccess.Client", "Host=x"):                              "can store but not connect",
		`{"Type":"Raven","Database":"b","TopologyDiscoveryUrls":["https://u:hunter2@b"]}`: "has credentials",
	} {
		c, err := connection.ParseAs([]byte(text), "", "n")
		if err == nil {
			err = c.Validate()
		}
		if err == nil {
			_, err = c.Driver()
		}
		if fault.Of(err) != fault.Invalid || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestString_ListsRequiredPrivileges(t *testing.T) {
	for text, want := range map[string]int{
		sqlJSON("Npgsql", "Host=db;Password=/x"):                                                0,
		sqlJSON("Npgsql", "Host=db,/run/postgresql;Root Certificate=ca.pem;Passfile=p"):         3,
		sqlJSON("Npgsql", "postgres://db/dw?sslkey=k"):                                          1,
		rabbitJSON("amqps://mq/?keyfile=k"):                                                     1,
		kafkaJSON("k", `"ssl.ca.pem":"x","ssl.key.location":"k"`):                               1,
		`{"Type":"Queue","KafkaConnectionSettings":{"UseRavenCertificate":true}}`:               1,
		`{"Type":"Olap","LocalSettings":{"FolderPath":"/x"},"S3Settings":{"SecretName":"key"}}`: 2,
	} {
		if got := mustParse(t, text).Privileges(); len(got) != want {
			t.Errorf("%s: Privileges() = %v, want %d of them", text, got, want)
		}
	}
}

// Each case has a connection string, an error message, and that message after Redact.
func TestString_RedactMasksEncodedSecrets(t *testing.T) {
	check := func(text, message, want string) {
		t.Helper()
		err := mustParse(t, text).Redact(fmt.Errorf("%s: %w", message, io.EOF))
		if err.Error() != want+": EOF" || !errors.Is(err, io.EOF) {
			t.Errorf("got %q, want %q", err, want)
		}
	}
	check(sqlJSON("Npgsql", `Password='it''s a/b'`), `bad it's a/b, it%27s+a%2Fb`, "bad ***, ***")
	check(rabbitJSON("amqp://u:p%40ssword@mq"), "p@ssword and p%40ssword", "*** and ***")
	check(sqlJSON("Npgsql", "Password=a"), `password "a" failed`, `password "***" failed`)
	// "dTpodW50ZXIy" is "u:hunter2" in base64.
	check(`{"Type":"ElasticSearch","Authentication":{"Basic":{"Username":"u","Password":"hunter2"}}}`, "Basic dTpodW50ZXIy", "Basic ***")
}

func FuzzPairs(f *testing.F) {
	f.Add(`Host=db; Password='a;''b' ;x=`)
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = connection.Pairs(text)
		if pairs, err := connection.Pairs("k=" + connection.Quote(text) + ";next=1"); err != nil || len(pairs) != 2 || pairs[0].Value != text {
			t.Errorf("Pairs(Quote(%q)) = %+v, %v; want the original value", text, pairs, err)
		}
	})
}

// FuzzSplit checks that Split and Join round-trip any stored string, whatever its syntax.
func FuzzSplit(f *testing.F) {
	for _, test := range secretCases {
		f.Add(test.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := connection.Parse([]byte(text))
		if err != nil {
			return
		}
		_, _, _ = c.Validate(), c.Location(), c.Privileges()
		redacted, secrets := c.Split()
		if joined, err := redacted.Join(secrets); err != nil || string(joined.JSON()) != string(c.JSON()) {
			t.Errorf("Join(Split(%s)) = %s, %v; want the original", c.JSON(), joined.JSON(), err)
		}
	})
}
