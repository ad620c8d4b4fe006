package crypt

import "github.com/rookerydb/rookery/internal/storage/page"

// Sizes of keys, tags and nonces.
const (
	KeyBytes   = 32 // the database key and every key derived from it
	TagBytes   = 16 // the authentication tag of a page, record or header
	NonceBytes = 12
)

// associatedBytes is the length of the part of a page header that is authenticated but not
// encrypted: everything before the MAC field, which holds the tag. The nonce follows the MAC field.
// It need not be part of the associated data, because a page with a modified nonce fails to open
// anyway.
const associatedBytes = page.HeaderBytes - TagBytes - NonceBytes

// Field offsets in the nonce that all pages of one flush share; see Nonces.
const (
	nonceRandomOff = 0 // 8 random bytes, generated for each flush
	nonceCountOff  = 8 // u32, number of the flush since the environment was opened, starting at 1
)

// HKDF info strings for the keys of an environment. If the meaning of the sealed data changes, its
// key needs a new string. That yields a different key, so old data cannot be opened and misread.
const (
	pagesInfo   = "rookery pages 1"
	journalInfo = "rookery journal 1"
	headerInfo  = "rookery header 1"
)

// HKDF info strings for ExternalKeys.
const (
	nameTagInfo    = "rookery outside name tag 1"
	nameCipherInfo = "rookery outside name text 1"
	valueInfo      = "rookery outside value 1"
)
