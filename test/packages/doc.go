// Package packages tests the ways to install Rookery: the Debian package, the tar file, the
// container image and "go install". Run it with "make packages-test". Start at the function
// checkout (main_linux_test.go).
//
// The tests copy the sources into a new repository, build there as a user would, and install into
// scratch root directories, which they enter with chroot. They run as root in a separate network
// namespace. They start neither a container engine nor systemd, but emulate both, following the
// image's configuration and the systemd unit file.
package packages
