package index

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/query/linq"
)

// IntegerDivisionSetting selects linq.Options.IntegerDivision, for a server, a database or an index.
const IntegerDivisionSetting = "Indexing.IntegerDivision"

func (d *Definition) isCSharp() bool { return d.Type == TypeMap || d.Type == TypeMapReduce }

func (d *Definition) code() string { return strings.Join(d.Maps, "\n") + "\n" + d.Reduce }

func newCSharpCompiler(sp spec) compiler {
	isSet, _ := sp.static.boolSetting(IntegerDivisionSetting) // Only a stored definition can have an invalid value.
	options := linq.Options{IntegerDivision: isSet || sp.inheritsIntegerDivision, MarksTypes: true}
	return compiler{
		maps: func(text string) ([]entry.Map, error) {
			m, err := options.Compile(text)
			if err != nil {
				return nil, err
			}
			return m.PerSource(), nil
		},
		reduce: func(text string, p *program) (reduce.Function, error) {
			f, err := options.CompileReduce(text, p.fields)
			if err == nil && f.IsGeneral() {
				return linq.GeneralReduce{Plain: f}, nil
			}
			return f, err
		},
	}
}

// leavesDivisionOpen reports whether d is in C#, may divide, and lacks IntegerDivisionSetting.
func (d *Definition) leavesDivisionOpen() bool {
	_, isSet := d.Configuration[IntegerDivisionSetting]
	return !isSet && d.isCSharp() && strings.Contains(d.code(), "/")
}

// SetIntegerDivision changes Defaults.IntegerDivision. The next ApplyDefinitions rebuilds the affected indexes.
func (s *Set) SetIntegerDivision(enabled bool) { s.integerDivision.Store(enabled) }

// inheritsIntegerDivision reports whether d has integer division from the server or the database.
func (s *Set) inheritsIntegerDivision(d *Definition) bool {
	return s.integerDivision.Load() && d != nil && d.leavesDivisionOpen()
}

// DefaultToIntegerDivision sets IntegerDivisionSetting, unless d has it or would not be affected.
func (d *Definition) DefaultToIntegerDivision() {
	if d.dependsOnDivision() {
		configuration := map[string]string{IntegerDivisionSetting: "true"}
		maps.Copy(configuration, d.Configuration)
		d.Configuration = configuration
	}
}

func (d *Definition) dependsOnDivision() bool {
	return d.leavesDivisionOpen() && linq.DependsOnIntegerDivision(d.Maps, d.Reduce)
}

// DivisionWarning returns a warning if d may divide otherwise than C# does and has not chosen to, or "".
func (s *Set) DivisionWarning(d *Definition) string {
	if s.integerDivision.Load() || !d.dependsOnDivision() {
		return ""
	}
	return fmt.Sprintf("index %q divides numbers of documents as decimals, so 37 / 10 is 3.7, and not 3 as in C#: "+
		"set %s to true for the result of C#, or to false in the index's Configuration", d.Name, IntegerDivisionSetting)
}

// These patterns match the definitions whose entries can differ from those that release 0.3.0 builds: in
// C#, all with an operator, a cast, a call or a computed member, and in JavaScript a few functions.
var (
	changedCSharp     = regexp.MustCompile(`[-+*/%$(]|\d\.\d|\.(Kind|Offset|TimeOfDay|Total[A-Z])|TimeSpan`)
	changedJavaScript = regexp.MustCompile(`createField|toStringWithFormat`)
)

// revision extends entry.Version for a static index.
func (d *Definition) revision() string {
	code := strings.ReplaceAll(d.code(), ".Select(", " ")
	switch {
	case d.isCSharp() && changedCSharp.MatchString(code), changedJavaScript.MatchString(code):
		return ".2"
	case slices.ContainsFunc(d.Maps, sizeProperty.MatchString):
		return ".1"
	}
	return ""
}

// builtSpec returns the spec of x with the kind of division that its entries have, which only its directory records.
func (x *Index) builtSpec() spec {
	sp := *x.spec.Load()
	other := sp
	if other.inheritsIntegerDivision = !sp.inheritsIntegerDivision; x.matchesSpec(other) {
		return other
	}
	return sp
}
