// Package packages tests the ways to install Rookery. Run it with "make packages-test".
//
// The tests copy the sources into a new repository, build there as a user would, and install into
// scratch root directories, which they enter with chroot. They run as root in a separate network
// namespace. They start neither a container engine nor systemd, but emulate both, following the
// image's configuration and the unit file.
package packages
