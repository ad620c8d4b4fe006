package linq

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	slashpath "path"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// printsAsText, in value.scale of an object, means that value.text is its string form and its JSON.
const printsAsText int8 = 1

// newTextObject returns an object such as a Uri or a Match. Each member counts as a step.
func (c call) newTextObject(s string, names []string, members ...value) value {
	for range members {
		c.step(c.off)
	}
	return value{kind: object, scale: printsAsText, text: s, parts: &parts{names: names, items: members}}
}

// pathFunctions are the functions of the class Path. As on Linux, only a slash separates directories.
var pathFunctions = map[string]builtin{
	"GetFileName":  {"v", func(c call) value { return c.mapText(fileName) }},
	"GetExtension": {"v", func(c call) value { return c.mapText(fileExtension) }},
	"HasExtension": {"v", func(c call) value { return boolValue(fileExtension(c.textArg(0)) != "") }},
	"GetFileNameWithoutExtension": {"v", func(c call) value {
		return c.mapText(func(s string) string { return strings.TrimSuffix(fileName(s), slashpath.Ext(s)) })
	}},
}

func fileName(s string) string      { return s[strings.LastIndexByte(s, '/')+1:] }
func fileExtension(s string) string { return strings.TrimSuffix(slashpath.Ext(s), ".") }

var uriNames = []string{
	"Scheme", "Host", "Authority", "AbsolutePath", "Query", "PathAndQuery", "Fragment", "UserInfo", "AbsoluteUri",
	"OriginalString", "Port", "IsDefaultPort", "Segments",
}

// uriSyntax matches the scheme, user, host, port, path, query and fragment of a URI, as in RFC 3986.
var uriSyntax = regexp.MustCompile(
	`^([a-zA-Z][a-zA-Z\d+.-]*)://(?:([^/?#@]*)@)?(\[[\da-fA-F:.]+\]|[^/?#@:\s]+)(?::(\d{0,5}))?(/[^?#]*)?(\?[^#]*)?(#.*)?$`)

var defaultPorts = map[string]string{"http": "80", "ws": "80", "https": "443", "wss": "443", "ftp": "21"}

// newURI implements new Uri(text), for an absolute URI with a host.
func newURI(c call) value {
	if c.this().isNull() || !c.reserveStringBytes(c.off, len(uriNames)*len(c.this().text)) {
		return value{}
	}
	parts := uriSyntax.FindStringSubmatch(strings.TrimSpace(c.textArg(0)))
	if parts == nil {
		return c.fail(c.off, "%.40q is not an absolute URI with a host", c.textArg(0))
	}
	scheme, user, host := unicode15.ToLower(parts[1]), parts[2], unicode15.ToLower(parts[3])
	path, query, fragment := removeDotSegments(parts[5]), parts[6], parts[7]
	defaultPort := cmp.Or(defaultPorts[scheme], "-1")
	port := cmp.Or(strings.TrimLeft(parts[4], "0"), defaultPort)
	authority := strings.TrimSuffix(host+":"+port, ":"+defaultPort)
	origin := scheme + "://" + strings.TrimPrefix(user+"@", "@") + authority
	var members []value
	for _, s := range []string{
		scheme, host, authority, escapeURI(path), escapeURI(query), escapeURI(path + query), escapeURI(fragment),
		user, origin + escapeURI(path+query+fragment), c.textArg(0),
	} {
		members = append(members, textValue(s))
	}
	segments := []value{}
	for s := range strings.SplitAfterSeq(escapeURI(path), "/") {
		if s != "" && c.step(c.off) {
			segments = append(segments, textValue(s))
		}
	}
	members = append(members, parseNumber(port).withType(integerType), boolValue(port == defaultPort), listValue(segments))
	return c.newTextObject(origin+strings.ReplaceAll(path+query+fragment, "%20", " "), uriNames, members...)
}

// removeDotSegments resolves the segments . and .. of an absolute or empty path.
func removeDotSegments(path string) string {
	result := []byte{'/'}
	for segment := range strings.SplitAfterSeq(strings.TrimPrefix(path, "/"), "/") {
		switch strings.TrimSuffix(segment, "/") {
		case ".":
		case "..":
			result = result[:max(bytes.LastIndexByte(result[:len(result)-1], '/'), 0)+1]
		default:
			result = append(result, segment...)
		}
	}
	return string(result)
}

// escapeURI percent-encodes the bytes that a URI cannot contain.
func escapeURI(s string) string {
	var escaped []byte
	for _, b := range []byte(s) {
		if b <= ' ' || b > '~' || strings.IndexByte("\"<>^`{|}", b) >= 0 {
			escaped = fmt.Appendf(escaped, "%%%02X", b)
		} else {
			escaped = append(escaped, b)
		}
	}
	return string(escaped)
}

// normalize implements string.Normalize. The constants of NormalizationForm are those of package norm.
func normalize(c call) value {
	form := norm.Form(c.arg(1).num)
	if form < norm.NFC || form > norm.NFKD || !c.reserveStringBytes(c.off, len(c.this().text)) {
		return c.fail(c.off, "the normalization form is not known")
	}
	return c.mapText(form.String)
}

// unicodeCategories lists the constants of UnicodeCategory in order, each with its abbreviation.
var unicodeCategories = strings.Fields(`UppercaseLetter:Lu LowercaseLetter:Ll TitlecaseLetter:Lt ModifierLetter:Lm
	OtherLetter:Lo NonSpacingMark:Mn SpacingCombiningMark:Mc EnclosingMark:Me DecimalDigitNumber:Nd LetterNumber:Nl
	OtherNumber:No SpaceSeparator:Zs LineSeparator:Zl ParagraphSeparator:Zp Control:Cc Format:Cf Surrogate:Cs PrivateUse:Co
	ConnectorPunctuation:Pc DashPunctuation:Pd OpenPunctuation:Ps ClosePunctuation:Pe InitialQuotePunctuation:Pi
	FinalQuotePunctuation:Pf OtherPunctuation:Po MathSymbol:Sm CurrencySymbol:Sc ModifierSymbol:Sk OtherSymbol:So
	OtherNotAssigned:Cn`)

// unicodeCategory implements GetUnicodeCategory, with which programs drop the accents of a normalized string.
func unicodeCategory(c call) value {
	r, size := utf8.DecodeRuneInString(c.textArg(0))
	for i, category := range unicodeCategories {
		name, abbreviation, _ := strings.Cut(category, ":")
		isInCategory := func(r rune) bool { return unicode.Is(unicode.Categories[abbreviation], r) }
		if size > 0 && unicode15.MatchRune(isInCategory, r) {
			return enumValue(name, i)
		}
	}
	return value{}
}

// bytesArg returns argument i as a byte[], which is a list of numbers, or a Base64 string of a document.
func (c call) bytesArg(i int) (data []byte) {
	if v := c.arg(i); v.kind == text {
		data, err := base64.StdEncoding.DecodeString(v.text)
		if err != nil {
			c.fail(c.off, "%.40q is not Base64", v.text)
		}
		return data
	}
	for _, item := range c.collectItems(c.arg(i)) {
		if item.kind != smallDecimal || item.scale != 0 || item.num != int64(byte(item.num)) {
			c.fail(c.off, "expected a byte, found %s", item.kind)
		}
		data = append(data, byte(item.num))
	}
	return data
}

// bytesResult returns data as a list, or a missing value if the last argument is null.
func (c call) bytesResult(data []byte) value {
	if c.arg(len(c.args) - 1).isNull() {
		return value{}
	}
	items := []value{}
	for i := 0; i < len(data) && c.step(c.off); i++ {
		items = append(items, intValue(int64(data[i])))
	}
	return listValue(items)
}
