package objstore

import (
	"cmp"
	"log/slog"
	"net"
	"net/url"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Kind is a kind of target, as named in the API.
type Kind string

// The kinds of targets.
const (
	Local Kind = "Local"
	S3    Kind = "S3"
	Azure Kind = "Azure"
	SFTP  Kind = "Sftp"
)

// Destination holds the settings for one target of a backup definition. Exactly one of its settings
// fields is set. It prints as its Location.
type Destination struct {
	Local *LocalSettings `json:"LocalSettings,omitempty"`
	S3    *S3Settings    `json:"S3Settings,omitempty"`
	Azure *AzureSettings `json:"AzureSettings,omitempty"`
	SFTP  *SFTPSettings  `json:"SftpSettings,omitempty"`
	// Subfolder is relative to the folder in the settings. It is separate because the destination's
	// Script may supply that folder when the target is opened.
	Subfolder string `json:",omitempty"`
}

// LocalDestination returns the destination for a local folder.
func LocalDestination(dir string) Destination {
	return Destination{Local: &LocalSettings{FolderPath: dir}}
}

// Sub returns the destination for a folder below d.
func (d Destination) Sub(dir string) Destination {
	d.Subfolder = strings.Trim(d.Subfolder+"/"+dir, "/")
	return d
}

// Kind returns the kind of target whose settings are set.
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

// CanLock reports whether the target supports object locks, that is, whether Put honors keepUntil.
func (d Destination) CanLock() bool { return d.S3 != nil || d.Azure != nil }

// Location returns the location that the opened target will have, unless the destination's Script
// supplies another. It contains no secrets. A remote location has one of the forms that ParseURL
// accepts.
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

// LogValue returns the Location, so that logs never show credentials.
func (d Destination) LogValue() slog.Value { return slog.StringValue(d.Location()) }

// Address returns "host:port".
func (s *SFTPSettings) Address() string {
	return net.JoinHostPort(s.Host, strconv.Itoa(cmp.Or(s.Port, 22)))
}

// Prefix converts a RemoteFolderName to the prefix of object names in a bucket: empty, or ending in
// "/".
func Prefix(folder string) string {
	if folder = strings.Trim(folder, "/"); folder == "" {
		return ""
	}
	return folder + "/"
}

// ParseURL parses a location as users type it: a path, a file URL, s3://BUCKET/FOLDER,
// azure://ACCOUNT/CONTAINER/FOLDER or sftp://USER@HOST:PORT/FOLDER, where "/~/" is the user's home
// directory. The folder is taken literally, without unescaping.
//
// The caller adds the credentials, which do not belong on a command line. ParseURL therefore
// rejects an SFTP URL with a password, a bucket or account name that contains "@", ":" or "?", and
// an Azure folder that contains the "sig=" of a shared access signature.
func ParseURL(text string) (Destination, error) {
	const forms = "use a path, s3://BUCKET/FOLDER, azure://ACCOUNT/CONTAINER/FOLDER or sftp://USER@HOST/FOLDER"
	scheme, rest, isURL := strings.Cut(text, "://")
	host, folder, _ := strings.Cut(rest, "/")
	switch scheme = unicode15.ToLower(scheme); {
	case !isURL && text != "":
		return LocalDestination(text), nil
	case scheme == "file" && host == "" && folder != "":
		return LocalDestination(rest), nil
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
		if _, hasPassword := u.User.Password(); hasPassword {
			return Destination{}, Invalidf("the backup location has a password in it: give the password separately")
		}
		port, _ := strconv.Atoi(u.Port()) // 0 if there is none
		if folder = "/" + folder; folder == "/~" || strings.HasPrefix(folder, "/~/") {
			folder = strings.TrimLeft(folder[2:], "/")
		}
		return Destination{SFTP: &SFTPSettings{Host: u.Hostname(), Port: port, UserName: u.User.Username(), RemoteFolderName: folder}}, nil
	}
	// Do not include text in the error, because it may contain credentials.
	return Destination{}, Invalidf("the backup location is not valid: %s, without credentials", forms)
}

func joinLocation(location, dir string) string {
	if dir = strings.Trim(dir, "/"); dir == "" {
		return location
	}
	return strings.TrimSuffix(location, "/") + "/" + dir
}
