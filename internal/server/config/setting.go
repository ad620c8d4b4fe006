package config

import "time"

// Type determines how the text of a setting is parsed.
type Type uint8

// The types.
const (
	Text      Type = iota // used as is
	Secret                // used as is, but masked when displayed
	Bool                  // true or false
	Int                   // an integer between Min and Max
	Choice                // one of Choices, case-insensitive
	Endpoints             // URLs, separated by ";"
	Hosts                 // host names, separated by ";"; "*" matches all
)

// Unit is the unit of an integer setting.
type Unit uint8

// The units.
const (
	NoUnit Unit = iota
	Milliseconds
	Seconds
	Minutes
	Hours
	Bytes
	Kibibytes
	Mebibytes
	Gibibytes
)

// String returns the name of the unit in the documentation.
func (u Unit) String() string {
	return [...]string{"", "milliseconds", "seconds", "minutes", "hours", "bytes", "KiB", "MiB", "GiB"}[u]
}

// isTime reports whether u is a unit of time.
func (u Unit) isTime() bool { return u >= Milliseconds && u <= Hours }

// scale returns the size of one unit in nanoseconds or bytes.
func (u Unit) scale() int64 {
	return [...]int64{
		1, int64(time.Millisecond), int64(time.Second), int64(time.Minute), int64(time.Hour),
		1, 1 << 10, 1 << 20, 1 << 30,
	}[u]
}

// Effect describes whether the server uses a setting's value.
type Effect uint8

// The effects.
const (
	Active         Effect = iota // the server uses the value
	NotNeeded                    // accepted so that existing start scripts work; the server has no need for it
	NotImplemented               // accepted and listed, but has no effect, which causes a warning
)

// String returns the description of the effect in the documentation.
func (e Effect) String() string {
	return [...]string{"acts", "accepted, nothing to do", "accepted, no effect"}[e]
}

// Setting is one row of the settings table.
type Setting struct {
	Key             string // dotted name in its canonical spelling; matched case-insensitively
	Type            Type
	Unit            Unit
	Default         string // as it would be written in a file; empty if there is none
	Doc             string // one-line description
	Effect          Effect
	IfMisconfigured Class // effect of a wrong value on one node; required if Effect is Active

	Choices  []string // valid values of a Choice
	Min, Max int64    // range of an Int, in Unit

	// PerDatabase means that a database may override the value in its record.
	PerDatabase bool

	// mustMatchOnJoin means that differing values are so dangerous that a node with another value
	// cannot join the cluster. IfMisconfigured must be Silent.
	mustMatchOnJoin bool

	// lenient means that an invalid value causes a warning instead of an error, because earlier
	// releases accepted any text.
	lenient bool

	// environmentOnly means that the value must not come from the command line, which every process
	// on the machine can read, or from the settings file, which tends to be copied and shared.
	environmentOnly bool

	// otelVariable is the standard OTEL_* variable that supplies the value if no other source does.
	otelVariable string

	// check, if not nil, describes the valid values of a Text, unless text is one of them.
	check func(text string) (want string)
	// store writes the value to the Config. It is nil if no field receives the value directly.
	store func(c *Config, v value)
	// reject returns the reason to refuse a value, such as a conflict with another setting, or ""
	// to accept it. It is called before text is parsed, when c holds only the settings that come
	// earlier in the table. It may be nil.
	reject func(c *Config, text string) (reason string)
}

// value is a setting's text, parsed according to its type.
type value struct {
	text      string
	flag      bool
	number    int64 // in the setting's unit
	scaled    int64 // in nanoseconds or bytes
	endpoints []Endpoint
	hosts     []string
}

// duration returns the value of a setting that has a unit of time.
func (v value) duration() time.Duration { return time.Duration(v.scaled) }
