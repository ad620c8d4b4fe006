package kafka

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/cloudevent"
)

// optionSpec describes the valid values of one of the ConnectionOptions. If optionSpec.values is
// set, it lists them. If numberMax is set, the value is an integer from numberMin to numberMax.
// Otherwise any string is valid.
type optionSpec struct {
	values               []string
	numberMin, numberMax int
}

var (
	booleanSpec      = optionSpec{values: []string{"true", "false"}}
	sizeSpec         = optionSpec{numberMin: bytesMin, numberMax: bytesMax}
	millisecondsSpec = optionSpec{numberMin: 1000, numberMax: 900_000}
)

// optionSpecs lists the supported options. A connection string serves both producers and consumers,
// and each ignores the other's options. An option such as acks or enable.auto.commit is accepted
// only with the value that matches this package's fixed behavior.
var optionSpecs = map[string]optionSpec{
	"client.id":           {},
	"security.protocol":   {values: []string{"plaintext", "ssl", "sasl_plaintext", "sasl_ssl"}},
	"sasl.mechanism":      {values: []string{"plain", "scram-sha-256", "scram-sha-512"}},
	"sasl.username":       {},
	"sasl.password":       {},
	"ssl.ca.pem":          {},
	"ssl.certificate.pem": {},
	"ssl.key.pem":         {},

	"enable.ssl.certificate.verification":   {values: []string{"true"}},
	"ssl.endpoint.identification.algorithm": {values: []string{"https"}},

	"acks":                     {values: []string{"all", "-1"}},
	"enable.idempotence":       {values: []string{"true"}},
	"allow.auto.create.topics": booleanSpec,
	"compression.type":         {values: []string{"none", "gzip", "snappy", "lz4", "zstd"}},
	"partitioner":              {values: []string{"murmur2_random", "consistent_random"}},
	"message.max.bytes":        sizeSpec,
	"linger.ms":                {numberMax: 1000},
	"transaction.timeout.ms":   millisecondsSpec,
	"transactional.id":         {},

	"group.id":                  {},
	"auto.offset.reset":         {values: []string{"earliest", "smallest", "beginning", "latest", "largest", "end"}},
	"enable.auto.commit":        {values: []string{"false"}},
	"isolation.level":           {values: []string{"read_committed", "read_uncommitted"}},
	"fetch.max.bytes":           sizeSpec,
	"max.partition.fetch.bytes": sizeSpec,
}

// aliases maps librdkafka's alternative option names to the canonical ones.
var aliases = map[string]string{
	"sasl.mechanisms":         "sasl.mechanism",
	"compression.codec":       "compression.type",
	"request.required.acks":   "acks",
	"queue.buffering.max.ms":  "linger.ms",
	"fetch.message.max.bytes": "max.partition.fetch.bytes",
}

// hints maps unsupported options to advice on what to use instead.
var hints = map[string]string{
	"bootstrap.servers":        "set BootstrapServers instead",
	"ssl.ca.location":          "it names a file of the node: put the text of the file into ssl.ca.pem",
	"ssl.certificate.location": "it names a file of the node: put the text of the file into ssl.certificate.pem",
	"ssl.key.location":         "it names a file of the node: put the text of the file into ssl.key.pem",
	"ssl.keystore.location":    "it names a file of the node: use ssl.certificate.pem and ssl.key.pem",
	"ssl.key.password":         "put the key into ssl.key.pem without encryption: it is stored as a secret",
	"sasl.jaas.config":         "use sasl.username and sasl.password",
}

// parsedOptions holds validated options by canonical name. Enumerated values are in lower case.
type parsedOptions map[string]string

// parseOptions validates options. Its errors quote no values, since any of them may be a secret.
func parseOptions(given map[string]string) (parsedOptions, error) {
	parsed := parsedOptions{}
	for _, givenName := range slices.Sorted(maps.Keys(given)) {
		name, value := unicode15.ToLower(givenName), given[givenName]
		if canonical, ok := aliases[name]; ok {
			name = canonical
		}
		spec, ok := optionSpecs[name]
		if !ok {
			return nil, cloudevent.Invalidf("ConnectionOptions: %.80q is not supported: %s", givenName, unsupportedHint(name))
		}
		if _, duplicate := parsed[name]; duplicate {
			return nil, cloudevent.Invalidf("ConnectionOptions: %s is set twice", name)
		}
		if spec.values != nil {
			// Confluent's clients write SaslSsl and ScramSha256, so also match without separators.
			// The "-" of "-1" is a sign, and must stay.
			stripper := strings.NewReplacer("_", "", "-", "")
			i := slices.IndexFunc(spec.values, func(w string) bool {
				return strings.EqualFold(w, value) || w[0] != '-' && strings.EqualFold(stripper.Replace(w), value)
			})
			if i < 0 {
				return nil, cloudevent.Invalidf("ConnectionOptions: %s must be %s", name, strings.Join(spec.values, " or "))
			}
			value = spec.values[i]
		}
		if n, err := strconv.Atoi(value); spec.numberMax > 0 && (err != nil || n < spec.numberMin || n > spec.numberMax) {
			return nil, cloudevent.Invalidf("ConnectionOptions: %s must be a number from %d to %d", name, spec.numberMin, spec.numberMax)
		}
		parsed[name] = value
	}
	return parsed, nil
}

func unsupportedHint(name string) string {
	if text, ok := hints[name]; ok {
		return text
	}
	if strings.HasSuffix(name, ".location") || strings.HasSuffix(name, ".paths") || strings.HasSuffix(name, ".keytab") {
		return "it names a file of the node, which a connection string may not read"
	}
	names := slices.Sorted(maps.Keys(optionSpecs))
	if near := spelling.Nearest(name, 2, names...); near != "" {
		return "did you mean " + near + "?"
	}
	return "remove it; the options are " + strings.Join(names, ", ")
}

// intOption returns the value of a numeric option, or fallback if it is not set.
func (o parsedOptions) intOption(name string, fallback int) int {
	if n, err := strconv.Atoi(o[name]); err == nil {
		return n
	}
	return fallback
}
