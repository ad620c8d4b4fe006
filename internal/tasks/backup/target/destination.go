package target

import (
	"cmp"
	"log/slog"
	"net"
	"net/url"
	"path"
	"path/filepath"
	"strconv"
	"strings"
)

// Kind is a kind of target, as the API names it.
type Kind string

// The kinds.
const (
	Local Kind = "Local"
	S3    Kind = "S3"
	Azure Kind = "Azure"
	SFTP  Kind = "Sftp"
)

// Destination is one target of a definition: exactly one of its settings is set. It prints as its Location.
type Destination struct {
	Local *LocalSettings `json:"LocalSettings,omitempty"`
	S3    *S3Settings    `json:"S3Settings,omitempty"`
	Azure *AzureSettings `json:"AzureSettings,omitempty"`
	SFTP  *SFTPSettings  `json:"SftpSettings,omitempty"`
	// Subfolder lies below the folder of the settings, which a script may only name later.
	Subfolder string `json:",omitempty"`
}

// InFolder returns the destination for a folder of this machine.
func InFolder(dir string) Destination { return Destination{Local: &LocalSettings{FolderPath: dir}} }

// Sub returns the destination for a folder below d.
func (d Destination) Sub(dir string) Destination {
	d.Subfolder = strings.Trim(d.Subfolder+"/"+dir, "/")
	return d
}

// Kind tells which settings are set.
func (d Destination) Kind() Kind {
	switch {
	case d.S3 != nil:
		return S3
	case d.Azure != nil:
		return Azure
	case d.SFTP != nil:
		return SFTP
	}
	return Local
}

// CanLock says whether Put heeds keepUntil.
func (d Destination) CanLock() bool { return d.S3 != nil || d.Azure != nil }

// Location is that of the open target, unless a script names another. It has no secrets.
func (d Destination) Location() string {
	location := ""
	switch {
	case d.S3 != nil:
		location = joinLocation("s3://"+d.S3.BucketName, d.S3.RemoteFolderName)
	case d.Azure != nil:
		location = joinLocation("azure://"+d.Azure.AccountName+"/"+d.Azure.StorageContainer, d.Azure.RemoteFolderName)
	case d.SFTP != nil:
		location = "sftp://" + d.SFTP.UserName + "@" + strings.TrimSuffix(d.SFTP.Address(), ":22")
		if !path.IsAbs(d.SFTP.RemoteFolderName) {
			location += "/~"
		}
		location = joinLocation(location, d.SFTP.RemoteFolderName)
	case d.Local != nil && d.Local.FolderPath != "":
		location = filepath.ToSlash(filepath.Clean(d.Local.FolderPath))
	}
	return joinLocation(location, d.Subfolder)
}

func (d Destination) String() string { return d.Location() }

// LogValue implements slog.LogValuer.
func (d Destination) LogValue() slog.Value { return slog.StringValue(d.Location()) }

// Address returns "host:port".
func (s *SFTPSettings) Address() string {
	return net.JoinHostPort(s.Host, strconv.Itoa(cmp.Or(s.Port, 22)))
}

// Prefix returns a RemoteFolderName as the start of the names in a bucket: empty, or with "/" at its end.
func Prefix(folder string) string {
	if folder = strings.Trim(folder, "/"); folder == "" {
		return ""
	}
	return folder + "/"
}

// ParseURL reads a location as people type it: a path, s3://BUCKET/FOLDER, azure://ACCOUNT/CONTAINER/FOLDER or sftp://USER@HOST:PORT/FOLDER, where "/~/" starts
// at the user's home. The folder is taken as it stands, without escapes. The caller adds the credentials: they do not belong in a command line.
func ParseURL(text string) (Destination, error) {
	const forms = "use a path, s3://BUCKET/FOLDER, azure://ACCOUNT/CONTAINER/FOLDER or sftp://USER@HOST/FOLDER"
	scheme, rest, isURL := strings.Cut(text, "://")
	host, folder, _ := strings.Cut(rest, "/")
	switch scheme = strings.ToLower(scheme); {
	case !isURL && text != "":
		return InFolder(text), nil
	case scheme == "file" && host == "" && folder != "":
		return InFolder(rest), nil
	case host == "":
	case scheme == "s3" && !strings.ContainsAny(host, "@:?"):
		return Destination{S3: &S3Settings{BucketName: host, RemoteFolderName: folder}}, nil
	case scheme == "azure" && folder != "" && !strings.ContainsAny(host, "@:?") && !strings.Contains(folder, "sig="):
		container, folder, _ := strings.Cut(folder, "/")
		return Destination{Azure: &AzureSettings{AccountName: host, StorageContainer: container, RemoteFolderName: folder}}, nil
	case scheme == "sftp":
		u, err := url.Parse("sftp://" + host)
		if err != nil {
			break
		}
		if _, has := u.User.Password(); has {
			return Destination{}, Invalidf("the backup location has a password in it: give the password separately")
		}
		port, _ := strconv.Atoi(u.Port()) // 0 if there is none
		if folder = "/" + folder; folder == "/~" || strings.HasPrefix(folder, "/~/") {
			folder = strings.TrimLeft(folder[2:], "/")
		}
		return Destination{SFTP: &SFTPSettings{Host: u.Hostname(), Port: port, UserName: u.User.Username(), RemoteFolderName: folder}}, nil
	}
	return Destination{}, Invalidf("the backup location is not valid: %s, without credentials", forms) // not quoted, for it may have some
}

func joinLocation(location, dir string) string {
	if dir = strings.Trim(dir, "/"); dir == "" {
		return location
	}
	return strings.TrimSuffix(location, "/") + "/" + dir
}
