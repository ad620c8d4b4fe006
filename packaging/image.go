package main

import (
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"regexp"
	"strings"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// imageUser is the user ID that distroless images commonly use. The image names it by number, so
// that Kubernetes can verify that it is not root.
const imageUser = 65532

const dataDir, backupDir = "/var/lib/rookery", "/var/lib/rookery-backups"

type object = map[string]any

// imageName matches the name of an image. Its groups are the registry, the repository and the tag.
var imageName = regexp.MustCompile(`^(localhost/|[\w-]+[.:][\w.:-]+/)?([a-z0-9][a-z0-9._/-]*):(\w[\w.-]{0,127})$`)

// imageArchive builds an OCI image layout (image-spec 1.1), plus the manifest.json that older
// versions of Docker read. The layout has three blobs, in this order: the layer, the configuration
// and the manifest. Each is stored under its digest, and referred to by a descriptor, which addBlob
// returns.
func imageArchive(b build) (file, error) {
	nameParts := imageName.FindStringSubmatch(b.image)
	if nameParts == nil {
		return file{}, fmt.Errorf("invalid image name %q: use IMAGE=name:tag, with the name in lower case", b.image)
	}
	layerTar, err := b.rootFileSystem()
	if err != nil {
		return file{}, err
	}
	var files []file
	addBlob := func(kind string, data []byte) object {
		files = append(files, file{"blobs/" + strings.Replace(digest(data), ":", "/", 1), 0o644, data})
		return object{"mediaType": "application/vnd.oci.image." + kind, "digest": digest(data), "size": len(data)}
	}
	layer := addBlob("layer.v1.tar+gzip", gzipBytes(layerTar, gzip.DefaultCompression))
	config := addBlob("config.v1+json", mustMarshal(b.imageConfig(digest(layerTar))))
	dockerManifest := object{"Layers": []string{files[0].name}, "Config": files[1].name, "RepoTags": []string{b.image}}
	manifestDescriptor := addBlob("manifest.v1+json", mustMarshal(object{
		"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config, "layers": []object{layer},
	}))
	manifestDescriptor["platform"] = object{"os": b.os, "architecture": b.arch}
	manifestDescriptor["annotations"] = object{
		"io.containerd.image.name": fullName(nameParts[1], nameParts[2]) + ":" + nameParts[3], "org.opencontainers.image.ref.name": nameParts[3],
	}
	files = append(files,
		file{"oci-layout", 0o644, mustMarshal(object{"imageLayoutVersion": "1.0.0"})},
		file{
			"index.json", 0o644, mustMarshal(object{
				"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": []object{manifestDescriptor},
			}),
		},
		file{"manifest.json", 0o644, mustMarshal([]object{dockerManifest})},
	)
	return file{b.name() + ".oci.tar", 0o644, buildTar(withDirectories(files), b.time, nil)}, nil
}

// fullName expands a short image name as Docker does, because containerd stores only full names.
func fullName(registry, repository string) string {
	switch {
	case registry != "":
		return registry + repository
	case strings.Contains(repository, "/"):
		return "docker.io/" + repository
	}
	return "docker.io/library/" + repository
}

// imageConfig returns the image's configuration. layerDigest is the digest of its only layer,
// before compression.
func (b build) imageConfig(layerDigest string) object {
	return object{
		"os": b.os, "architecture": b.arch, "created": b.time,
		"rootfs":  object{"type": "layers", "diff_ids": []string{layerDigest}},
		"history": []object{{"created": b.time, "created_by": "make image"}},
		"config": object{
			"User": fmt.Sprintf("%d:%[1]d", imageUser), "WorkingDir": dataDir,
			"Entrypoint": []string{"/usr/bin/rookery"}, "Cmd": []string{"serve"},
			// The settings are in the environment rather than in Cmd, for two reasons: arguments of
			// "docker run" replace Cmd, and the health check, a separate process, would not see
			// settings in Cmd.
			"Env": []string{
				"PATH=/usr/bin", "ROOKERY_Setup_Mode=Secured", "ROOKERY_DataDir=" + dataDir, "ROOKERY_Backup_LocalRootPath=" + backupDir,
			},
			"ExposedPorts": object{"8080/tcp": object{}},
			"Volumes":      object{dataDir: object{}, backupDir: object{}},
			"Healthcheck": object{
				"Test":     []string{"CMD", "/usr/bin/rookery", "healthcheck", "--local"},
				"Interval": 10 * time.Second, "Timeout": 10 * time.Second, "StartPeriod": time.Minute, "Retries": 3,
			},
			"Labels": object{
				"org.opencontainers.image.title": "Rookery", "org.opencontainers.image.version": b.version,
				"org.opencontainers.image.licenses": "Apache-2.0",
				"org.opencontainers.image.source":   "https://github.com/rookerydb/rookery",
			},
		},
	}
}

// rootFileSystem returns the image's only layer, as an uncompressed tar archive. It needs no time
// zone files, because the binary embeds that data.
func (b build) rootFileSystem() ([]byte, error) {
	program, err := b.programFiles()
	if err != nil {
		return nil, err
	}
	files := append(withPrefix("usr/", program),
		file{
			"etc/passwd", 0o644, fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\nrookery:x:%d:%[1]d::%s:/sbin/nologin\n",
				imageUser, dataDir),
		},
		file{"etc/group", 0o644, fmt.Appendf(nil, "root:x:0:\nrookery:x:%d:\n", imageUser)},
		file{"etc/ssl/certs/ca-certificates.crt", 0o644, rootCertificates()},
		file{name: "tmp/", mode: 0o1777},
	)
	owners := map[string]int{}
	for _, dir := range []string{dataDir, backupDir} { // a new volume inherits the owner of its mount point
		files = append(files, file{name: dir[1:] + "/", mode: 0o700})
		owners[dir[1:]+"/"] = imageUser
	}
	return buildTar(withDirectories(files), b.time, owners), nil
}

// rootCertificates returns Mozilla's root certificates in the version that go.mod pins, regardless
// of what the build machine trusts.
func rootCertificates() []byte {
	text := []byte("# Root certificates of Mozilla's NSS, under the Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/\n")
	for root := range bundle.Roots() {
		// Omit the roots that have a constraint, such as distrust after a date, because PEM cannot
		// express constraints.
		if root.Constraint == nil {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return text
}

func digest(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

func mustMarshal(v any) []byte {
	text, err := json.Marshal(v)
	must(err)
	return text
}
