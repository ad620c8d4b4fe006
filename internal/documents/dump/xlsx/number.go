package xlsx

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/nfp"
)

// numberFormat describes what a cell's display format reveals about its number. Excel stores dates
// and times as numbers of days, so only the format identifies them.
type numberFormat struct {
	date, clock, elapsed bool
	mask                 string // a format for codes, such as 00000 or 00000-0000, without escapes
}

var (
	// maskExtras matches a locale, and the sections after the first.
	maskExtras = regexp.MustCompile(`^\[\$-\w+\]|;.*`)
	// maskUnescaper removes the quoting of literals.
	maskUnescaper = strings.NewReplacer(`\`, "", `"`, "")
	codeMask      = regexp.MustCompile(`^\(?0[-0 ()]*0$`)
)

// applyMask replaces the zeros of mask with the digits of n, which must not be negative. As in
// Excel, surplus digits go to the first zero.
func applyMask(mask string, n int64) string {
	literals := strings.Split(mask, "0")
	digits := fmt.Sprintf("%0*d", len(literals)-1, n)
	surplus := len(digits) - (len(literals) - 1)
	text := []byte(literals[0] + digits[:surplus])
	for i, literal := range literals[1:] {
		text = append(append(text, digits[surplus+i]), literal...)
	}
	return string(text)
}

// builtinFormats returns the predefined date and time formats by ID (ECMA-376, section 18.8.30).
// The IDs from 27 to 36 and from 50 belong to East Asian and Thai locales.
func builtinFormats() map[int]numberFormat {
	formats := map[int]numberFormat{
		22: {date: true, clock: true}, 77: {date: true, clock: true},
		46: {elapsed: true}, 79: {elapsed: true},
	}
	for _, id := range []int{14, 15, 16, 17, 27, 28, 29, 30, 31, 34, 35, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58, 71, 72, 73, 74, 81} {
		formats[id] = numberFormat{date: true}
	}
	for _, id := range []int{18, 19, 20, 21, 32, 33, 45, 47, 75, 76, 78, 80} {
		formats[id] = numberFormat{clock: true}
	}
	return formats
}

// parseFormat classifies a format code by its first section, which applies to positive numbers.
func parseFormat(code string) (f numberFormat) {
	if len(code) > formatBytesMax {
		return f
	}
	if mask := maskUnescaper.Replace(maskExtras.ReplaceAllString(code, "")); codeMask.MatchString(mask) {
		return numberFormat{mask: mask}
	}
	parser := nfp.NumberFormatParser()
	sections := parser.Parse(code)
	if len(sections) == 0 {
		return f
	}
	hasM := false // The letter m means minutes beside hours or seconds, and otherwise months.
	for _, token := range sections[0].Items {
		switch token.TType {
		case nfp.TokenTypeElapsedDateTimes:
			f.elapsed = true
		case nfp.TokenTypeDateTimes:
			f.date = f.date || strings.ContainsAny(token.TValue, "yYdD")
			f.clock = f.clock || strings.ContainsAny(token.TValue, "hHsS")
			hasM = hasM || strings.ContainsAny(token.TValue, "mM")
		}
	}
	f.date = f.date || hasM && !f.clock
	return f
}

// numericCell interprets a stored number according to its style. Anything else is kept as text.
func (w *Workbook) numericCell(value string, style int) Cell {
	number, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
	if err != nil || math.IsNaN(number) || math.IsInf(number, 0) {
		return Cell{Text, value}
	}
	var format numberFormat
	if 0 <= style && style < len(w.styles) {
		format = w.styles[style]
	}
	if text := w.formatDays(number, format); text != "" {
		return Cell{Date, text}
	}
	if integer, err := strconv.ParseInt(strings.TrimSuffix(value, ".0"), 10, 64); err == nil {
		if format.mask != "" && integer >= 0 {
			return Cell{Text, applyMask(format.mask, integer)}
		}
		return Cell{Number, strconv.FormatInt(integer, 10)}
	}
	// Excel writes 17 digits, such as 1.1000000000000001. Print the number as JavaScript would.
	if size := math.Abs(number); size >= 1e21 || size < 1e-6 {
		return Cell{Number, strconv.FormatFloat(number, 'g', -1, 64)}
	}
	return Cell{Number, strconv.FormatFloat(number, 'f', -1, 64)}
}

const (
	dayMillis = 24 * 60 * 60 * 1000
	// These are day numbers in the 1900 date system, which includes a February 29, 1900.
	falseLeapDay  = 60
	firstDay1904  = 1462
	firstDay10000 = 2958466
	unixEpochDay  = 25569
)

// formatDays returns a number of days as a date, time or duration, rounded to Excel's precision of
// a millisecond. It returns "" if the format is none of these, or if there is no such date.
func (w *Workbook) formatDays(days float64, format numberFormat) string {
	if !format.date && !format.clock && !format.elapsed || math.Abs(days) >= firstDay10000 {
		return ""
	}
	millis := int64(math.Round(days * dayMillis))
	day := millis / dayMillis
	switch {
	case format.elapsed, !format.date && day <= falseLeapDay:
		return formatDuration(millis)
	case w.date1904:
		millis += firstDay1904 * dayMillis
	case millis < 0: // Excel has no such dates. Other programs count back from December 30, 1899.
	case day == 0:
		return formatDuration(millis)
	case day == falseLeapDay:
		return ""
	case day < falseLeapDay:
		millis += dayMillis
	}
	t := time.UnixMilli(millis - unixEpochDay*dayMillis).UTC()
	switch {
	case t.Year() < 1 || t.Year() > 9999:
		return ""
	case !format.clock && millis%dayMillis == 0:
		return t.Format(time.DateOnly)
	}
	return t.Format("2006-01-02T15:04:05.0000000")
}

// formatDuration returns the text of a .NET TimeSpan, [-][d.]hh:mm:ss[.fffffff]. It takes
// milliseconds because a sheet's durations can exceed the range of time.Duration.
func formatDuration(millis int64) string {
	if millis < 0 {
		return "-" + formatDuration(-millis)
	}
	text := strings.TrimSuffix(time.UnixMilli(millis).UTC().Format("15:04:05.0000000"), ".0000000")
	if millis >= dayMillis {
		return fmt.Sprintf("%d.%s", millis/dayMillis, text)
	}
	return text
}

// isoDuration matches a duration such as PT26H30M, which the strict format uses instead of a number of days.
var isoDuration = regexp.MustCompile(`^(-?)P(?:(\d{1,6})D)?(?:T(?:(\d{1,8})H)?(?:(\d{1,9})M)?(?:(\d{1,9}(?:\.\d+)?)S)?)?$`)

// durationCell converts an ISO 8601 duration. Anything else is kept as text.
func durationCell(value string) Cell {
	m := isoDuration.FindStringSubmatch(value)
	if m == nil {
		return Cell{Text, value}
	}
	millis := 0.0
	for i, unit := range []float64{dayMillis, dayMillis / 24, 60_000, 1000} {
		n, _ := strconv.ParseFloat(m[2+i], 64) // It is 0 for a missing part.
		millis += n * unit
	}
	return Cell{Date, m[1] + formatDuration(int64(math.Round(millis)))}
}
