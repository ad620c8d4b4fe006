// Package packages tests the ways to install Rookery: "make packages-test" runs it.
//
// The tests copy the sources into a new repository, build there as a user would, and install into scratch roots, which they enter by chroot.
// They run as root in a network namespace of their own. No container engine and no systemd is started: the tests do what those would, as the
// image's configuration and the unit tell them.
package packages
