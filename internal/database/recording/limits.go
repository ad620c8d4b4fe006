package recording

// BodyBytesMax limits the body of an entry. It exceeds the largest request. A longer command is
// recorded as Other.
const BodyBytesMax = 1 << 29

// initialReadBytes is the most memory that is allocated for a body before any of it has been read,
// so that a forged length cannot force a large allocation. After that, the buffer at most doubles
// with each read.
const initialReadBytes = 64 << 10
