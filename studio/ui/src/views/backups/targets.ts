// The kinds of backup target, that is, of places where backups are stored, and the form fields of
// their settings.

import type { FormField } from "../../lib/fields";

export type TargetKind = "Local" | "S3" | "Azure" | "Sftp";
export type TargetSettings = Record<string, any>;

const FOLDER_FIELD: FormField = { name: "RemoteFolderName", label: "Folder", hint: "Optional" };
// SECRET_FIELD names credentials that are kept on the server, so that the definition need not
// contain them.
const SECRET_FIELD: FormField = { name: "SecretName", label: "Server secret, instead of credentials", hint: "backup/…", advanced: true };

export const TARGETS: Record<TargetKind, { title: string; fields: FormField[] }> = {
  Local: {
    title: "Folder",
    fields: [{ name: "FolderPath", label: "Path on the server", hint: "/mnt/backups", required: true }],
  },
  S3: {
    title: "S3",
    fields: [
      { name: "BucketName", label: "Bucket", required: true },
      FOLDER_FIELD,
      { name: "AwsAccessKey", label: "Access key" },
      { name: "AwsSecretKey", label: "Secret key", type: "secret" },
      { name: "AwsRegionName", label: "Region", hint: "Detected" },
      { name: "CustomServerUrl", label: "Server URL", hint: "Amazon S3" },
      { name: "AwsSessionToken", label: "Session token", type: "secret", advanced: true },
      SECRET_FIELD,
      { name: "ForcePathStyle", label: "Use path-style URLs", type: "check", advanced: true },
    ],
  },
  Azure: {
    title: "Azure",
    fields: [
      { name: "AccountName", label: "Storage account", required: true },
      { name: "StorageContainer", label: "Container", required: true },
      { name: "AccountKey", label: "Account key", type: "secret" },
      { name: "SasToken", label: "SAS token", hint: "Instead of the account key", type: "secret" },
      FOLDER_FIELD,
      { name: "CustomServerUrl", label: "Server URL", hint: "Azure Blob Storage", advanced: true },
      SECRET_FIELD,
    ],
  },
  Sftp: {
    title: "SFTP",
    fields: [
      { name: "Host", label: "Host", required: true },
      { name: "Port", label: "Port", hint: "22", type: "number", max: 65535 },
      { name: "UserName", label: "User name", required: true },
      { name: "Password", label: "Password", type: "secret" },
      FOLDER_FIELD,
      { name: "HostKeyFingerprint", label: "Host key fingerprint", hint: "SHA256:… (a test shows it)" },
      { name: "PrivateKey", label: "Private key, instead of the password", hint: "PEM", type: "lines", advanced: true },
      { name: "PrivateKeyPassphrase", label: "Passphrase of the private key", type: "secret", advanced: true },
      SECRET_FIELD,
    ],
  },
};

export const TARGET_KINDS = Object.keys(TARGETS) as TargetKind[];

// settingsKey returns the property of a definition that holds the settings for a kind of target.
export const settingsKey = (kind: TargetKind) => `${kind}Settings` as const;

// normalizeSettings prepares settings for the server. It drops unset values. It also trims the
// plain text fields, which are the fields without a type, because pasted values may have
// surrounding spaces.
export function normalizeSettings(kind: TargetKind, settings: TargetSettings): TargetSettings {
  const result = { ...settings };
  for (const { name, type } of TARGETS[kind].fields) {
    if (result[name] === null || result[name] === undefined) delete result[name];
    else if (!type) result[name] = result[name].trim();
  }
  return result;
}
