package version

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// HiLoPrefix precedes the tag, such as "users", in the ID of a HiLo document.
const HiLoPrefix = "Raven/Hilo/"

// HiLoMaxProperty is the only property of a HiLo document that the store reads or changes.
const HiLoMaxProperty = "Max"

// IsHiLo reports whether id is the ID of a HiLo document.
func IsHiLo(id string) bool {
	return len(id) >= len(HiLoPrefix) && strings.EqualFold(id[:len(HiLoPrefix)], HiLoPrefix)
}

// HiLoMaxIssued returns the highest number that a HiLo document has issued; 0 for other documents.
func HiLoMaxIssued(id string, body jsondoc.Doc) int64 {
	if body == nil || !IsHiLo(id) {
		return 0
	}
	value, _ := body.Root().Field(HiLoMaxProperty)
	n, _ := value.Int64()
	return n
}
