package foreign

import (
	"strconv"
	"strings"
)

// appendNumber appends a decimal number with all of its digits, in JSON syntax: no plus sign, no
// leading zeros, and digits on both sides of the point. A number beyond the range of a float64 is
// appended as a string. If text is not a decimal number, appendNumber appends nothing and returns
// false.
//
// It logs numbers that a float64 may not preserve: numbers with more than 17 digits, which no
// printed float64 has, and integers with more than 15.
func (c *Converter) appendNumber(text string) bool {
	sign, rest := cutSign(text)
	integer, rest := cutDigits(rest)
	fraction := ""
	if strings.HasPrefix(rest, ".") {
		fraction, rest = cutDigits(rest[1:])
	}
	if integer == "" && fraction == "" || rest != "" && !isExponent(rest) {
		return false
	}
	if _, err := strconv.ParseFloat(text, 64); err != nil { // too large for a document
		return c.appendString(text, "numbers beyond 1.8e308 converted to strings")
	}
	if integer = strings.TrimLeft(integer, "0"); integer == "" {
		integer = "0"
	}
	if sign == "-" {
		c.text = append(c.text, '-')
	}
	c.text = append(c.text, integer...)
	if fraction != "" {
		c.text = append(append(c.text, '.'), fraction...)
	}
	c.text = append(c.text, rest...)
	if len(integer)+len(strings.TrimRight(fraction, "0")) > 17 || fraction == "" && rest == "" && len(integer) > 15 {
		c.Log.Count(longNumbersFinding)
	}
	return true
}

var longNumbersFinding = Finding{What: "numbers with more than 15 digits, which are stored exactly but which JavaScript rounds"}

func isExponent(s string) bool {
	_, digits := cutSign(s[1:])
	digits, rest := cutDigits(digits)
	return (s[0] == 'e' || s[0] == 'E') && digits != "" && rest == ""
}

func cutSign(s string) (sign, rest string) {
	if s != "" && (s[0] == '-' || s[0] == '+') {
		return s[:1], s[1:]
	}
	return "", s
}

func cutDigits(s string) (digits, rest string) {
	n := 0
	for n < len(s) && '0' <= s[n] && s[n] <= '9' {
		n++
	}
	return s[:n], s[n:]
}
