package packages

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
)

// debianUnit is the path at which the Debian package installs the systemd unit file.
const debianUnit = "/usr/lib/systemd/system/rookery.service"

func installDeb(t *testing.T, root, deb string) {
	t.Helper()
	sh(t, root, `cp "$1" rookery.deb`, deb)
	shInRoot(t, root, "dpkg --install rookery.deb")
}

// The test installs the package of the tagged commit, stores data, upgrades to the package of the
// next commit, purges it, and installs it again. Before the upgrade, it adds a setting and disables
// the service, as an administrator might, and the upgrade must preserve both changes. dpkg must
// order the version of the untagged commit between the tag and the next release.
func TestDeb_KeepsDataAcrossUpgradeAndPurge(t *testing.T) {
	dir, version := checkout(t)
	older := filepath.Join(t.TempDir(), "older")
	sh(t, dir, `git clone -q . "$1"; cd "$1"; git checkout -q "$2"; make deb; mv bin/packages/rookery_0.3.9_*.deb older.deb`, older, tag)
	root := newDebian(t)
	// Install a fake systemctl that appends its arguments to the file /asked, and reports every
	// service as enabled. systemctlCalls returns the calls since it was last called.
	shInRoot(t, root, `mkdir -p /run/systemd/system; printf '#!/bin/sh\necho "$@" >>/asked\n[ "${2-}" != is-enabled ] || echo enabled\n' >/usr/local/bin/systemctl; chmod 755 /usr/local/bin/systemctl`)
	systemctlCalls := func() string { return shInRoot(t, root, "cat /asked; : >/asked") }

	installDeb(t, root, older+"/older.deb")
	wantContains(t, systemctlCalls(), "daemon-reload", "restart rookery.service")
	wantContains(t, shInRoot(t, root, `dpkg --verify rookery; test -L /etc/systemd/system/multi-user.target.wants/rookery.service; rookery version`),
		"rookery "+tag+" ")
	wantContains(t, shInRoot(t, root, `zcat /usr/share/man/man1/rookery-serve.1.gz; cat /usr/share/bash-completion/completions/rookery`),
		".SH NAME", "__start_rookery")
	wantContains(t, shInRoot(t, root, `cat /usr/share/doc/rookery/copyright`), "Apache License", "The Go Authors",
		"go.etcd.io/raft/v3 v", "modernc.org/libquickjs v", "svelte")
	stop := readService(t, root, debianUnit).start(t)
	plainUser.exercise(t, plainShop)
	for _, url := range []string{"http://127.0.0.1:8080", "http://[::1]:8080"} {
		apiUser{url, plainUser.http}.wantShopData(t)
	}

	shInRoot(t, root, "echo ROOKERY_Logs_Mode=Information >>/etc/rookery/rookery.env; rm /etc/systemd/system/multi-user.target.wants/rookery.service")
	installDeb(t, root, packageFile(t, "*.deb"))
	if got := systemctlCalls(); !strings.Contains(got, "restart rookery.service") || strings.Contains(got, "stop") {
		t.Errorf("an upgrade must restart the server without stopping it first, but the systemctl calls were:\n%s", got)
	}
	shInRoot(t, root, `grep -q ^ROOKERY_Logs_Mode /etc/rookery/rookery.env; test ! -L /etc/systemd/system/multi-user.target.wants/rookery.service
		dpkg --compare-versions "$(dpkg-query --show --showformat='${Version}' rookery)" gt 0.3.9
		dpkg --compare-versions "$(dpkg-query --show --showformat='${Version}' rookery)" lt 0.3.10`)
	stop()
	stop = readService(t, root, debianUnit).start(t)
	wantContains(t, plainUser.wantStatus(t, http.StatusOK, "GET", "/build/version", ""), `"RookeryVersion":"`+version+`"`)
	// The response for the root path contains the version that the Studio shows.
	wantContains(t, plainUser.wantStatus(t, http.StatusOK, "GET", "/", ""), `"Version":"`+version+`"`)
	plainUser.wantShopData(t)
	stop()

	wantContains(t, shInRoot(t, root, "dpkg --purge rookery"), "are kept in /var/lib/rookery")
	wantContains(t, systemctlCalls(), "stop rookery.service")
	if leftover := shInRoot(t, root, `find /etc /usr /var/lib/systemd -iname '*rookery*'`); leftover != "" {
		t.Errorf("files remain after a purge, want none:\n%s", leftover)
	}
	installDeb(t, root, packageFile(t, "*.deb"))
	readService(t, root, debianUnit).start(t)
	plainUser.wantShopData(t)
}

func TestTar_InstallsIntoUsrLocal(t *testing.T) {
	root := newDebian(t)
	_, version := checkout(t)
	sh(t, root, `tar -xzf "$1" -C usr/local --strip-components=1; systemd-sysusers --root="$PWD"; cmp "$2" usr/local/lib/systemd/system/rookery.service`,
		packageFile(t, "*.tar.gz"), packageFile(t, "rookery.service"))
	wantContains(t, shInRoot(t, root, "test -s /usr/local/share/man/man1/rookery.1.gz; rookery version"), version)
	readService(t, root, "/usr/local/lib/systemd/system/rookery.service").start(t)
	plainUser.exercise(t, plainShop)
}
