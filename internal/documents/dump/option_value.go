package dump

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// optionValue decodes the JSON value of one option as the expected type. A failure is recorded in
// err.
type optionValue struct {
	name string
	v    jsondoc.Value
	err  error
}

func (o *optionValue) fail(msg string) { o.err = &OptionError{Option: o.name, Msg: msg} }

func (o *optionValue) failExpected(what string) {
	o.fail(what + " was expected, but found " + withArticle(o.v.Kind()))
}

func (o *optionValue) bool() bool {
	b, ok := o.v.Bool()
	if !ok {
		o.failExpected("true or false")
	}
	return b
}

func (o *optionValue) count() int {
	n, ok := o.v.Int64()
	if !ok || n < 0 || n > countMax {
		o.fail("an integer from 0 to 2,147,483,647 was expected")
		return 0
	}
	return int(n)
}

// countMax is the largest value of the integer options, MaxStepsForTransformScript and
// MaxReadOpsPerSecond, which have 32 bits in the protocol.
const countMax = 1<<31 - 1

func (o *optionValue) string() string {
	if o.v.Kind() != jsondoc.String {
		o.failExpected("a string")
	}
	return o.v.Str()
}

func (o *optionValue) strings() []string {
	if o.v.Kind() != jsondoc.Array {
		o.failExpected("an array of strings")
		return nil
	}
	list := slices.Grow([]string(nil), o.v.Len())
	for v := range o.v.Items() {
		if v.Kind() != jsondoc.String {
			o.fail("an array of strings was expected, but it contains " + withArticle(v.Kind()))
			return nil
		}
		list = append(list, v.Str())
	}
	return list
}

func (o *optionValue) kinds() Kinds {
	kinds, err := ParseKinds(strings.Join(o.names(kindNames[:]), ","))
	if o.err == nil {
		o.err = err
	}
	return kinds
}

// names decodes a set of enumeration values, which clients send as an array or as a string with
// commas. Clients also differ in how they capitalize initialisms, so a name that matches one of
// known without regard to case is returned in the known spelling.
func (o *optionValue) names(known []string) []string {
	var list []string
	if o.v.Kind() != jsondoc.String {
		list = o.strings()
	} else if text := strings.TrimSpace(o.v.Str()); text != "" {
		list = strings.Split(text, ",")
	}
	for i := range list {
		list[i] = strings.TrimSpace(list[i])
		if j := slices.IndexFunc(known, func(name string) bool { return strings.EqualFold(name, list[i]) }); j >= 0 {
			list[i] = known[j]
		}
	}
	return list
}

// recordParts decodes the value of OperateOnDatabaseRecordType, which names parts of the database
// record.
func (o *optionValue) recordParts() []string {
	list := o.names(recordParts)
	for i, name := range list {
		if strings.EqualFold(name, "QueueEtls") { // the spelling of the Java client
			list[i] = "QueueEtl"
			continue
		}
		if !slices.Contains(recordParts, name) {
			o.fail("unknown database record part " + quote(name))
			return nil
		}
	}
	return list
}

func (o *optionValue) compression() Compression {
	name := o.string()
	for c, n := range algorithmNames {
		if n == name {
			return c
		}
	}
	if o.err == nil {
		o.fail("unknown algorithm " + quote(name) + " (use Gzip or Zstd)")
	}
	return AnyCompression
}
