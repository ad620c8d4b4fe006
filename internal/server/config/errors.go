package config

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// UnknownSettingError reports an unknown key in the settings file or on the command line.
type UnknownSettingError struct {
	Key        string
	Origin     Origin
	Suggestion string // closest known key; empty if none is close
}

func (e *UnknownSettingError) Kind() fault.Kind { return fault.Invalid }

func (e *UnknownSettingError) Error() string {
	msg := fmt.Sprintf("unknown setting %q (%s)", e.Key, e.Origin)
	if e.Suggestion != "" {
		msg += fmt.Sprintf(": did you mean %s?", e.Suggestion)
	}
	return msg
}

// InvalidSettingError reports a value that is not valid for its setting.
type InvalidSettingError struct {
	Key    string
	Value  string // the value as given; secrets are masked
	Origin Origin
	Want   string // description of the valid values
}

func (e *InvalidSettingError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidSettingError) Error() string {
	return fmt.Sprintf("setting %s: value %q (%s) is not %s", e.Key, e.Value, e.Origin, e.Want)
}

// ArgumentError reports a command-line argument that is not a setting, or that lacks its value.
type ArgumentError struct {
	Arg string
	// Problem says what is wrong with the argument, such as "needs a value".
	Problem string
}

func (e *ArgumentError) Kind() fault.Kind { return fault.Invalid }

func (e *ArgumentError) Error() string { return fmt.Sprintf("argument %q: %s", e.Arg, e.Problem) }

// FileError reports a settings file that cannot be read or parsed.
type FileError struct {
	Path   string
	Offset int64 // byte offset of the error; 0 if the file could not be read at all
	Cause  error
}

func (e *FileError) Kind() fault.Kind { return fault.Invalid }

func (e *FileError) Unwrap() error { return e.Cause }

func (e *FileError) Error() string {
	if e.Offset > 0 {
		return fmt.Sprintf("settings file %s, byte %d: %v", e.Path, e.Offset, e.Cause)
	}
	return fmt.Sprintf("settings file %s: %v", e.Path, e.Cause)
}

// ExposureError reports an address that would be reachable without authentication from a wider
// network than the settings allow.
type ExposureError struct {
	Key     string // key of the setting that holds the address
	URL     string
	Origin  Origin
	Reason  string // how the address is exposed, such as "reaches every network of this machine"
	Allowed Access // current value of Security.UnsecuredAccessAllowed
	Needed  Access // value that would allow the address
}

func (e *ExposureError) Kind() fault.Kind { return fault.Forbidden }

func (e *ExposureError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s=%s (%s) %s, and this server has no authentication: anyone there could read, change and delete all data. ",
		e.Key, e.URL, e.Origin, e.Reason)
	if e.Allowed == AccessNone {
		fmt.Fprintf(&b, "Security.UnsecuredAccessAllowed=None allows no address without authentication; set it to %s to allow this one",
			e.Needed)
		return b.String()
	}
	fmt.Fprintf(&b, "Start it with --secure and an https address, bind %s to http://127.0.0.1:8080 or another "+
		"loopback address, or, if that network is protected by other means, "+
		"set Security.UnsecuredAccessAllowed=%s (now %s)", e.Key, e.Needed, e.Allowed)
	return b.String()
}
