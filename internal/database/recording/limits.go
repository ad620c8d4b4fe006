package recording

// BodyBytesMax limits the body of an entry. The limit is above the size of the largest request. A
// command that exceeds it is recorded with the kind Other, without its fields.
const BodyBytesMax = 1 << 29

// initialReadBytes is the most memory that is allocated for a body before any of it has been read,
// so that a forged length cannot force a large allocation. After that, the buffer at most doubles
// with each read.
const initialReadBytes = 64 << 10
