package config

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// parse converts text to a value of the setting's type. If text is invalid, want describes the
// valid values; otherwise want is empty. Empty text yields the zero value for every type.
func (s *Setting) parse(text string) (v value, want string) {
	v.text = text
	if text == "" {
		return v, ""
	}
	switch s.Type {
	case Bool:
		return s.parseBool(v)
	case Int:
		return s.parseInt(v)
	case Choice:
		return s.parseChoice(v)
	case Endpoints:
		return s.parseEndpoints(v)
	case Hosts:
		return parseHosts(v)
	case Text, Secret:
		if s.check != nil {
			want = s.check(text)
		}
	}
	return v, want
}

func (s *Setting) parseBool(v value) (value, string) {
	switch unicode15.ToLower(strings.TrimSpace(v.text)) {
	case "true":
		v.flag = true
	case "false":
	default:
		return v, "true or false"
	}
	return v, ""
}

func (s *Setting) parseInt(v value) (value, string) {
	n, err := strconv.ParseInt(strings.TrimSpace(v.text), 10, 64)
	if err != nil || n < s.Min || n > s.Max {
		return v, s.describeIntRange()
	}
	v.number = n
	switch scale := s.Unit.scale(); {
	case s.Unit.isTime():
		v.scaled = int64(timespan.FromUnits(n, time.Duration(scale)))
	case n > math.MaxInt64/scale:
		return v, s.describeIntRange()
	default:
		v.scaled = n * scale
	}
	return v, ""
}

func (s *Setting) describeIntRange() string {
	unit := ""
	if s.Unit != NoUnit {
		unit = " " + s.Unit.String()
	}
	return fmt.Sprintf("an integer from %d to %d%s", s.Min, s.Max, unit)
}

func (s *Setting) parseChoice(v value) (value, string) {
	for _, choice := range s.Choices {
		if strings.EqualFold(choice, strings.TrimSpace(v.text)) {
			v.text = choice
			return v, ""
		}
	}
	return v, "one of " + strings.Join(s.Choices, ", ")
}

func (s *Setting) parseEndpoints(v value) (value, string) {
	isTCP := strings.HasSuffix(unicode15.ToLower(s.Key), ".tcp")
	for part := range strings.SplitSeq(v.text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		e, ok := parseEndpoint(part, isTCP)
		if !ok {
			if isTCP {
				return v, "a URL such as tcp://127.0.0.1:38888, or a port"
			}
			return v, "a URL such as http://127.0.0.1:8080"
		}
		v.endpoints = append(v.endpoints, e)
	}
	return v, ""
}

func parseHosts(v value) (value, string) {
	for part := range strings.SplitSeq(v.text, ";") {
		if part = strings.TrimSpace(part); part == "" {
			continue
		}
		if strings.ContainsAny(part, "/:?#@ \t") || part != "*" && strings.Contains(part, "*") {
			return v, "host names without a port, such as db.example.com, separated by ;"
		}
		v.hosts = append(v.hosts, part)
	}
	return v, ""
}
