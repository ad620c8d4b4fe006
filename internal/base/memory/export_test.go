package memory

import "io/fs"

// NewProfileWithWordSize is like NewProfile for a program with the given word size.
func NewProfileWithWordSize(bytes int64, wordBits int) Profile { return newProfile(bytes, wordBits) }

// AddressLimit returns the limit that ReadAddressSpace would report for the given word size.
func AddressLimit(root fs.FS, wordBits int) int64 { return addressLimit(root, wordBits) }

// ParseReport returns the report for the mappings in the given smaps text.
func ParseReport(smaps, dataDir string) Report {
	var r Report
	r.readMappings(smaps, dataDir+"/")
	return r
}
