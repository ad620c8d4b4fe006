package packages

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPackages_AreReproducible(t *testing.T) {
	dir, _ := checkout(t)
	// Build again in another directory, later, and with another umask and time zone.
	sh(t, t.TempDir(), `umask 077; export TZ=Asia/Tokyo; git clone -q "$1" .; make deb tar image systemd; diff -r bin/packages "$1/bin/packages"`, dir)
}

func TestPackages_BuildForARM(t *testing.T) {
	dir, _ := checkout(t)
	out := sh(t, t.TempDir(), `git clone -q "$1" .; make deb tar image GOARCH=arm64 >&2; cd bin/packages
		dpkg-deb --field *_arm64.deb Architecture; dpkg-deb --extract *.deb deb; go version -m deb/usr/bin/rookery | grep GOARCH
		tar -xzOf *-linux-arm64.tar.gz --wildcards '*/bin/rookery' | cmp - deb/usr/bin/rookery
		ln -s *-linux-arm64.oci.tar image.tar; skopeo inspect --config --raw oci-archive:image.tar`, dir)
	wantContains(t, out, "arm64\n", "GOARCH=arm64", `"architecture":"arm64"`)
}

// This is only a dry run. Compiling for other systems takes minutes, and "make cross" covers it.
func TestTar_HonorsGOOSAndGOARCH(t *testing.T) {
	wantContains(t, sh(t, "../..", "make --dry-run tar GOOS=darwin GOARCH=arm64"), "GOOS=darwin go build", "bin/darwin-arm64")
}

// Each script builds Rookery in another way and prints its version. In the scripts, $1 is the
// scratch repository, $2 the directory of the module proxy, $3 the version, and $4 the source of a
// program that embeds Rookery. The script with "make tar" lists the tar file instead, whose entries
// must have the version in their names, and commitTime as their time.
func TestVersion_IsReportedByEveryKindOfBuild(t *testing.T) {
	dir, version := checkout(t)
	proxy := writeModuleProxy(t, dir, version)
	// useLocalProxy is the start of a script that makes the go command download Rookery from the
	// proxy directory. Third-party modules come from the module cache, which has the layout of a
	// proxy.
	const useLocalProxy = `export GOPROXY="file://$2,file://$(go env GOMODCACHE)/cache/download" GONOSUMDB='*' GOMODCACHE=$2.cache GOFLAGS="$GOFLAGS -modcacherw"; `
	const embeddingProgram = `package main
		import ("io"; "os"; "` + module + `")
		func main() {
			node, _ := rookery.Open(rookery.Options{})
			resp, _ := node.HTTPClient().Get("http://rookery/build/version")
			io.Copy(os.Stdout, resp.Body)
		}`
	for _, c := range []struct{ name, script, want string }{
		{"make install", `GOBIN=$PWD make -C "$1" install >&2; ./rookery version`, "rookery " + version + " "},
		{"make with uncommitted changes", `git clone -q "$1" .; echo >>README.md; GOBIN=$PWD make install >&2; ./rookery version`, "rookery " + version + "+dirty "},
		{"make with VERSION set", `GOBIN=$PWD make -C "$1" install VERSION=nightly >&2; ./rookery version`, "rookery nightly "},
		{"go build", `go build -C "$1" -buildvcs=auto -o "$PWD" ./cmd/rookery; ./rookery version`, "rookery " + version + " "},
		{"go build in an unpacked git archive", `git -C "$1" archive HEAD | tar -x; go build -buildvcs=auto ./cmd/rookery; ./rookery version`, "rookery " + version + " "},
		{
			"make tar in an unpacked git archive",
			`git -C "$1" archive HEAD | tar -x; make tar >&2; TZ=UTC tar -tvf bin/packages/*.tar.gz`,
			"2026-01-31 12:00 rookery-" + version + "-linux",
		},
		{"go install", useLocalProxy + `GOBIN=$PWD go install ` + module + `/cmd/rookery@$3; ./rookery version`, "rookery " + version + " "},
		{
			"embedded", useLocalProxy + `go mod init example.com/shop; go mod edit -require ` + module + `@$3; echo "$4" >main.go; go run -mod=mod .`,
			`"RookeryVersion":"` + version + `"`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			wantContains(t, sh(t, t.TempDir(), c.script, dir, proxy, version, embeddingProgram), c.want)
		})
	}
}

// writeModuleProxy writes the sources in dir as the given version of the module to a new directory
// with the layout of a module proxy, and returns that directory. See
// https://go.dev/ref/mod#goproxy-protocol.
func writeModuleProxy(t *testing.T, dir, version string) string {
	t.Helper()
	proxy := filepath.Join(t.TempDir(), "proxy")
	versionDir := filepath.Join(proxy, module, "@v")
	sh(t, dir, `mkdir -p "$1"; echo "$2" >"$1/list"; echo "{\"Version\":\"$2\"}" >"$1/$2.info"; cp go.mod "$1/$2.mod"`, versionDir, version)
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	// The pathspecs exclude nested modules, which a module archive does not contain.
	for name := range strings.SplitSeq(sh(t, dir, `git ls-files -- $(git ls-files '*/go.mod' | sed 's|^|:!|; s|go.mod$||')`), "\n") {
		text, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		entry, err := w.Create(module + "@" + version + "/" + name)
		must(t, err)
		_, err = entry.Write(text)
		must(t, err)
	}
	must(t, w.Close())
	must(t, os.WriteFile(filepath.Join(versionDir, version+".zip"), archive.Bytes(), 0o644))
	return proxy
}

func TestRelease_IsReproducibleAndInstalls(t *testing.T) {
	dir, _ := checkout(t)
	const release = `make release VERSION=v1.2.3 RELEASE_PLATFORMS=linux/$(go env GOARCH)`
	sh(t, dir, release)
	sh(t, t.TempDir(), `umask 077; git clone -q "$1" .; `+release+`; diff -r bin/release "$1/bin/release"`, dir)
	dir = filepath.Join(dir, "bin/release")
	wantContains(t, sh(t, dir, "sha256sum --check SHA256SUMS"), ".deb: OK", ".tar.gz: OK", ".oci.tar: OK", "rookery-1.2.3.tgz: OK")
	wantContains(t, sh(t, dir, "tar -xzOf *.tgz rookery/Chart.yaml rookery/values.yaml"), "version: 1.2.3", `tag: "v1.2.3"`)
	wantContains(t, sh(t, dir, "tar -xzOf *.tgz rookery/LICENSE"), "Apache License")
	wantContains(t, sh(t, t.TempDir(), `tar -xzf "$1"/rookery-v1.2.3-manual.tar.gz --strip-components=1
		grep -H image: deploy/*.yaml; ls deploy/helm/rookery/Chart.yaml deploy/prometheus/rules.yml docs/reference/settings.md`, dir),
		"${ROOKERY_IMAGE:-rookery:v1.2.3}", "image: rookery:v1.2.3")
	root := newDebian(t)
	installDeb(t, root, filepath.Join(dir, sh(t, dir, "echo *.deb")))
	wantContains(t, shInRoot(t, root, "rookery-net version; rookery version; cat /usr/share/doc/rookery/copyright"),
		"rookery-net v1.2.3", "rookery v1.2.3", "go-oidc", "Jacques Savoy")
}
