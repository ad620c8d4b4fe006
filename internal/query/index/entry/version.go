package entry

// Version must be incremented whenever the same definition and documents produce different entries
// or different terms. An index of another version is rebuilt, and serves queries until the rebuild
// has finished.
const Version = 5
