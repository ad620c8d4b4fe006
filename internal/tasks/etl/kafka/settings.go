package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strconv"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
)

// settings is a validated connection string.
type settings struct {
	parsedOptions
	node connection.Node
	// seeds are the bootstrap servers, as host:port.
	seeds []string
	tls   *tls.Config    // nil for plain text
	sasl  sasl.Mechanism // nil for no authentication
}

func parseSettings(k *connection.KafkaSettings, node connection.Node) (s *settings, err error) {
	if k == nil {
		k = &connection.KafkaSettings{}
	}
	s = &settings{node: node}
	if s.seeds, err = parseSeeds(k.BootstrapServers); err != nil {
		return nil, err
	}
	if s.parsedOptions, err = parseOptions(k.ConnectionOptions); err != nil {
		return nil, err
	}
	return s, cmp.Or(s.configureTLS(k.UseRavenCertificate), s.configureSASL())
}

func parseSeeds(servers string) ([]string, error) {
	seeds := strings.FieldsFunc(servers, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	for i, seed := range seeds {
		if !strings.Contains(seed, ":") {
			seeds[i] += ":9092"
		}
		host, port, err := net.SplitHostPort(seeds[i])
		if _, portErr := strconv.ParseUint(port, 10, 16); err != nil || portErr != nil || host == "" || strings.ContainsAny(host, "/@") {
			return nil, cloudevent.Invalidf("BootstrapServers: server %d is not host:port; the protocol and the login belong in ConnectionOptions",
				i+1)
		}
	}
	if len(seeds) == 0 {
		return nil, cloudevent.Invalidf(`KafkaConnectionSettings.BootstrapServers: name at least one broker, such as "kafka.example.com:9092"`)
	}
	return seeds, nil
}

// configureTLS sets s.tls if security.protocol is SSL or SASL_SSL, or if the protocol is not set
// and useNodeCertificate implies TLS. For a connection without TLS, it returns an error if any
// certificate is configured, or if the database requires TLS (connection.Node.RequireTLS).
func (s *settings) configureTLS(useNodeCertificate bool) error {
	authority, certificate, key := s.parsedOptions["ssl.ca.pem"], s.parsedOptions["ssl.certificate.pem"], s.parsedOptions["ssl.key.pem"]
	if protocol := s.parsedOptions["security.protocol"]; !strings.HasSuffix(protocol, "ssl") && (protocol != "" || !useNodeCertificate) {
		switch {
		case useNodeCertificate || authority+certificate+key != "":
			return cloudevent.Invalidf("ConnectionOptions: certificates need security.protocol SSL or SASL_SSL")
		case s.node.RequireTLS:
			return cloudevent.Invalidf("the database is encrypted, and this connection is not: set " +
				"security.protocol to SSL or SASL_SSL, or AllowEtlOnNonEncryptedChannel in the task")
		}
		return nil
	}
	s.tls = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: s.node.RootCAs}
	if authority != "" {
		if s.tls.RootCAs = x509.NewCertPool(); !s.tls.RootCAs.AppendCertsFromPEM([]byte(authority)) {
			return cloudevent.Invalidf("ConnectionOptions: ssl.ca.pem has no certificate: it takes the text from -----BEGIN CERTIFICATE----- on")
		}
	}
	switch {
	case useNodeCertificate && certificate+key != "":
		return cloudevent.Invalidf("use either UseRavenCertificate or ssl.certificate.pem")
	case useNodeCertificate:
		s.tls.GetClientCertificate = s.nodeCertificate
	case certificate+key != "":
		pair, err := tls.X509KeyPair([]byte(certificate), []byte(key))
		if err != nil {
			return cloudevent.Invalidf("ConnectionOptions: ssl.certificate.pem and ssl.key.pem must be a certificate and its unencrypted key")
		}
		s.tls.Certificates = []tls.Certificate{pair}
	}
	return nil
}

func (s *settings) nodeCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	if s.node.Certificate != nil {
		if own := s.node.Certificate(); own != nil {
			return own, nil
		}
	}
	return nil, errors.New("UseRavenCertificate needs a secured server, and a connection string that an operator " +
		"has put: or use ssl.certificate.pem and ssl.key.pem")
}

func (s *settings) configureSASL() error {
	mechanism, user, password := s.parsedOptions["sasl.mechanism"], s.parsedOptions["sasl.username"], s.parsedOptions["sasl.password"]
	switch usesSASL := strings.HasPrefix(s.parsedOptions["security.protocol"], "sasl"); {
	case !usesSASL && mechanism+user+password != "":
		return cloudevent.Invalidf("ConnectionOptions: a login needs security.protocol SASL_SSL or SASL_PLAINTEXT")
	case !usesSASL:
	case mechanism == "" || user == "" || password == "":
		return cloudevent.Invalidf("ConnectionOptions: SASL needs sasl.mechanism, sasl.username and sasl.password")
	case mechanism == "plain":
		s.sasl = plain.Auth{User: user, Pass: password}.AsMechanism()
	case mechanism == "scram-sha-256":
		s.sasl = scram.Auth{User: user, Pass: password}.AsSha256Mechanism()
	default:
		s.sasl = scram.Auth{User: user, Pass: password}.AsSha512Mechanism()
	}
	return nil
}

// newClient creates a client, which connects on first use.
func (s *settings) newClient(extra ...kgo.Opt) (*kgo.Client, error) {
	all := []kgo.Opt{
		kgo.SeedBrokers(s.seeds...), kgo.Dialer(s.dial), kgo.ClientID(cmp.Or(s.parsedOptions["client.id"], "rookery")),
		kgo.DisableClientMetrics(), kgo.RequestRetries(3),
	}
	if s.sasl != nil {
		all = append(all, kgo.SASL(s.sasl))
	}
	return kgo.NewClient(append(all, extra...)...)
}

// dial opens every connection, so that the node's egress policy also applies to the addresses that
// brokers advertise for each other.
func (s *settings) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := s.node.Policy.Dial(ctx, network, address)
	if err != nil || s.tls == nil {
		return conn, err
	}
	config := s.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address) // Dial has validated the address
	tlsConn := tls.Client(conn, config)
	if err := tlsConn.HandshakeContext(ctx); err != nil {
		_ = conn.Close() // the connection has already failed
		return nil, err
	}
	return tlsConn, nil
}
