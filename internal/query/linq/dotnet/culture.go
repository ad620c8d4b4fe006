package dotnet

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// A Culture holds the conventions of a language and region. A nil Culture is the invariant one.
type Culture struct {
	Name string

	Number, Currency, Percent NumberConventions
	Minus, Plus, PercentSign  string

	DatePatterns                 map[string]string // by standard format
	DateSeparator, TimeSeparator string
	AM, PM, Era                  string
	Days, Months                 Names
	GenitiveMonths               Names // used beside the day of the month
}

// NumberConventions describes the standard format N, C or P.
type NumberConventions struct {
	Point, Group       string
	GroupSizes         []int  // from the right; the last one repeats
	Digits             int    // the default number of fractional digits
	Positive, Negative string // the text around a number, whose place is #
}

// Names holds the names of the days, from Sunday on, or of the months.
type Names struct{ Short, Long []string }

// cultureLines has a Culture on each line. The data is that of the Unicode CLDR, as .NET presents it.
// "make oracles UPDATE=-update" generates the file.
//
//go:embed cultures.jsonl
var cultureLines string

// cultures has a function for each lowercase name that decodes the culture when it is first needed.
var cultures = sync.OnceValue(func() map[string]func() *Culture {
	byName := map[string]func() *Culture{}
	for line := range strings.Lines(cultureLines) {
		name, _, _ := strings.Cut(strings.TrimPrefix(line, `{"Name":"`), `"`)
		byName[unicode15.ToLower(name)] = sync.OnceValue(func() *Culture {
			c := new(Culture)
			err := json.Unmarshal([]byte(line), c)
			invariant.Assert(err == nil, "decode culture %q: %v", name, err)
			return c
		})
	}
	return byName
})

// FindCulture returns the culture with a name such as de-DE or de. The empty name means the invariant one.
func FindCulture(name string) (*Culture, error) {
	if decode := cultures()[unicode15.ToLower(name)]; decode != nil {
		return decode(), nil
	}
	return nil, fmt.Errorf("the culture %.20q is not supported for formatting", name)
}

var regionalName = regexp.MustCompile(`^[a-z]{2,3}(-[A-Z][a-z]{3})?-[A-Z]{2}$`)

// IsCultureName reports whether s is meant as the name of a culture, and not as a layout such as dd-MM.
func IsCultureName(s string) bool {
	return cultures()[s] != nil || regionalName.MatchString(s) && s[0] != s[1]
}

func (c *Culture) orInvariant() *Culture {
	if c == nil {
		return cultures()[""]()
	}
	return c
}
