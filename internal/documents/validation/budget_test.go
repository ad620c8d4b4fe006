package validation_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// series joins n copies of template with commas. It replaces <i> with the index, and <j> with the next.
func series(n int, template string) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = strings.ReplaceAll(strings.ReplaceAll(template, "<i>", strconv.Itoa(i)), "<j>", strconv.Itoa(i+1))
	}
	return strings.Join(parts, ",")
}

func nest(depth int, before, inner, after string) string {
	return strings.Repeat(before, depth) + inner + strings.Repeat(after, depth)
}

func TestCheck_TakesLinearTime(t *testing.T) {
	f := func(schema, document string, want bool) *validation.Verdict {
		t.Helper()
		s, doc := prepare(t, schema, document)
		got, err := s.CheckWithin(t.Context(), doc, 100*int64(len(schema)+len(document)))
		if err != nil || got.LimitErr != nil || got.IsValid() != want {
			t.Fatalf("%.100s: got %#v, %v, want valid = %t", schema, got, err, want)
		}
		return got
	}
	page := func(text string) string { return nest(60, `{"c":[`, `{"kind":1,"text":`+text+`}`, `],"kind":10}`) }
	const fields = `"text":{"type":"string"},"c":{"items":{"$dynamicRef":"#node"}}`
	for _, union := range []string{`"oneOf"`, `"anyOf"`, `"unevaluatedProperties":false,"anyOf"`} {
		for _, kind := range []string{`"const":<i>`, `"minimum":<i>,"maximum":<i>`} {
			schema := `{"$dynamicAnchor":"node",` + union + `:[` + series(11, `{"properties":{"kind":{`+kind+`},`+fields+`}}`) + `]}`
			f(schema, page(`"tea"`), true)
			if got := f(schema, page(`5`), false).String(); !strings.Contains(got, strings.Repeat("c[0].", 60)+"text': type is string") {
				t.Errorf("%s, %s: got %s, want the wrong value", union, kind, got)
			}
		}
	}
	doubling := `{"$ref":"#/$defs/0","$defs":{"99":{"type":"string"},` +
		series(99, `"<i>":{"allOf":[{"$ref":"#/$defs/<j>"},{"$ref":"#/$defs/<j>"}]}`) + `}}`
	f(doubling, `"a"`, true)
	f(doubling, `1`, false)
	f(`{"uniqueItems":true}`, `[`+series(10_000, `{"a":123456789012345<i>}`)+`]`, true)
	f(`{"pattern":"^(a+)+\\u0062$"}`, `"`+strings.Repeat("a", 100)+`"`, false)
}

func TestCheck_StopsAtLimits(t *testing.T) {
	s, doc := prepare(t, `{"not":{"pattern":"^(?=(a+)+b)"}}`, `"`+strings.Repeat("a", 100)+`"`)
	if got, err := s.CheckWithin(t.Context(), doc, 100_000); err != nil || fault.Of(got.Err("a", "A")) != fault.TooLarge {
		t.Errorf("got %#v, %v, want the limit of steps", got, err)
	}
	if _, err := s.Check(&expiringContext{Context: t.Context(), polls: 3}, doc); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the error of the context", err)
	}

	account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 1 << 20}).Open(memory.Holder{})
	defer account.Close()
	f := func(schema, document string) {
		t.Helper()
		s, doc := prepare(t, schema, document)
		got, err := s.Check(memory.NewContext(t.Context(), account), doc)
		if err != nil || !memory.IsRefusal(got.LimitErr) || account.HeldBytes() != 0 {
			t.Errorf("%.100s: got %#v, %v, holding %d bytes; want the limit of memory", schema, got, err, account.HeldBytes())
		}
	}
	f(`{"uniqueItems":true}`, `[`+strings.Repeat("1,", 100_000)+`1]`)
	f(`{"pattern":"(?=(a|b)*c)"}`, `"`+strings.Repeat("a", 100_000)+`"`)
	f(`{"format":"ipv4"}`, `"`+strings.Repeat(".", 100_000)+`"`)
	f(`{"format":"regex"}`, `"`+strings.Repeat(`\\pL`, 1000)+`"`)
	f(nest(20, `{"allOf":[`, `{"items":{"$ref":"#"}}`, `]}`), nest(100, "[", "", "]"))
}

// An expiringContext is canceled after the given number of calls to Err.
type expiringContext struct {
	context.Context //nolint:containedctx // It is a context.
	polls           int
}

func (c *expiringContext) Err() error {
	if c.polls--; c.polls < 0 {
		return context.Canceled
	}
	return nil
}

func TestCheck_BoundsReport(t *testing.T) {
	long := `"` + strings.Repeat("x", 5000) + `"`
	s, doc := prepare(t, `{"type":"object","additionalProperties":{"$ref":"#"}}`,
		`{"a/b.c":1,`+series(30, `"k<i>":`+nest(8, `{`+long+`:`, long, `}`))+`}`)
	got := check(t, s, doc)
	if got.SizeBytes() > 80<<10 || !got.HasMore || got.Violations[0].Pointer != "/a~1b.c" || got.Violations[0].Keyword != "type" {
		t.Errorf("got %d bytes, HasMore = %t, first %+v", got.SizeBytes(), got.HasMore, got.Violations[0])
	}
}

func TestCompile_RefusesExpensiveSchemas(t *testing.T) {
	for _, schema := range []string{
		`{"allOf":[` + series(30_000, `{}`) + `]}`,
		`{"properties":{"` + strings.Repeat("a", 100_000) + `":{"allOf":[` + series(10_000, `{}`) + `]}}}`,
		`{"$id":"` + strings.Repeat("a", 100_000) + `/","allOf":[` + series(5000, `{"$id":"<i>"}`) + `]}`,
		`{"x":[` + series(9000, `{}`) + `],"allOf":[` + series(9000, `{"$ref":"#/x/<i>"}`) + `]}`,
		nest(120, `{"not":`, `{"allOf":[`+series(50_000, `1`)+`]}`, `}`),
		`{"pattern":"` + strings.Repeat(`a{1000}`, 3000) + `"}`,
		`{"pattern":"` + strings.Repeat(`\\pL`, 20_000) + `"}`,
		`{"pattern":"(?i)` + strings.Repeat(`[B-\\x{1e942}]`, 10_000) + `"}`,
	} {
		if _, err := validation.Compile(t.Context(), schema); fault.Of(err) != fault.TooLarge {
			t.Errorf("Compile(%.60s) = %.200v, want a limit", schema, err)
		}
	}
}

func TestCheckConfiguration_LimitsOnlyNewSchemas(t *testing.T) {
	account := memory.NewBudget(memory.BudgetOptions{LimitBytes: 1 << 20}).Open(memory.Holder{})
	defer account.Close()
	schema := fmt.Sprintf(`"C<i>":{"Schema":%q}`, `{"allOf":[`+series(50, `{}`)+`]}`)
	text := []byte(`{"ValidatorsPerCollection":{` + series(10, schema) + `}}`)
	if err := validation.CheckConfiguration(memory.NewContext(t.Context(), account), text); fault.Of(err) != fault.TooLarge {
		t.Errorf("got %v, want the limit for all schemas", err)
	}
	if set, err := validation.NewCache(nil).ParseConfiguration(text, nil); len(set) != 10 {
		t.Errorf("got %d stored schemas, %v; want 10", len(set), err)
	}
}
