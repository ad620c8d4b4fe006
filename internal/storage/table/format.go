package table

// The format of rows is defined in package row. docs/internals/format/table.md describes both rows
// and indexes.

// rowIDBytes is the size of a row ID in an index tree. IDs are big-endian, so entries with equal
// keys in a non-unique index sort by ID.
const rowIDBytes = 8
