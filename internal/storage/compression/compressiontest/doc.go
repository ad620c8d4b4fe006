// Package compressiontest generates values for compression tests: realistic documents whose
// vocabulary can drift.
package compressiontest
