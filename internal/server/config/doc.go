// Package config declares the server's settings, and reads them from the environment, a settings
// file and the command line.
//
// Start at the function settings in settings.go. It returns the table that gives each setting's
// key, type, unit, default and description, and the field of Config that receives its value. Parse
// (parse.go) builds a Config from the three sources. The command line overrides the file, which
// overrides the environment. A Config is a plain value that is not modified after Parse, and it
// records the Origin of each setting.
//
// An unknown key is an error that suggests the closest known key. In the environment it only causes
// a warning, because other programs may set variables with the same prefix. The server speaks
// RavenDB's protocol, and it accepts keys of RavenDB that it does not need, so that existing start
// scripts keep working. Such a key causes a warning if users could notice that it has no effect.
//
// CheckExposure (exposure.go) refuses to serve other machines without authentication unless two
// settings ask for it: the listen address and Security.UnsecuredAccessAllowed. A test
// (markdown_test.go) generates docs/reference/settings.md from the table.
//
// The package does not access files, environment variables or flags itself: the caller passes them
// in. It starts no goroutines.
package config
