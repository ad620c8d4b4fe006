package version

import (
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// dateProperties lists the metadata properties that schedule an action, in the order of Dates.
var dateProperties = [...]string{"@expires", "@refresh", ArchiveAtProperty}

// DateProperty returns the metadata property for an index of Dates.
func DateProperty(i int) string { return dateProperties[i] }

// Dates holds a document's time for each schedule. A time is in ticks with the sign bit flipped, so
// that the encoding sorts correctly. 0 means none; no valid date is that early.
type Dates [len(dateProperties)]uint64

// EncodeDate returns a time as an element of Dates.
func EncodeDate(at time.Time) uint64 { return uint64(docrow.TimeToTicks(at)) ^ 1<<63 }

// readDate parses value into d.Dates if property belongs to a schedule. It treats null as absent.
func (d *Input) readDate(id string, property []byte, value jsondoc.Value) error {
	for i := range dateProperties {
		if string(property) != dateProperties[i] || value.IsNull() {
			continue
		}
		if value.Kind() == jsondoc.String {
			if at, err := timestamp.ParseDate(value.Str()); err == nil {
				d.Dates[i] = EncodeDate(at)
				return nil
			}
		}
		return &InvalidDocumentError{
			ID: id, Reason: fmt.Sprintf("%s must be a date such as 2024-01-02T03:04:05.0000000Z, not %.40s", property, value.Raw()),
		}
	}
	return nil
}

// ParseDates returns the schedule times of a stored document. It ignores invalid dates, which older
// releases stored without validation.
func ParseDates(body jsondoc.Doc) (d Dates) {
	meta, _ := body.Root().Field(metadataProperty)
	for i := range dateProperties {
		if value, ok := meta.Field(dateProperties[i]); ok && value.Kind() == jsondoc.String {
			if at, err := timestamp.ParseDate(value.Str()); err == nil {
				d[i] = EncodeDate(at)
			}
		}
	}
	return d
}
