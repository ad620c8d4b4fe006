// The settings as the API reports them, and labels for their sources.

export interface Setting {
  Key: string; // the name of the setting, such as "Logs.Mode"
  Value: string;
  Default: string;
  Source: "Default" | "Environment" | "File" | "CommandLine" | "DatabaseRecord";
  Name: string; // the environment variable or the file that the value comes from, if any
  Description: string; // Markdown, limited to `code` and links
  Acts: boolean; // false if the setting is accepted but has no effect
  OfDatabases: boolean; // a database can override the setting
}

const SOURCE_LABELS: Record<Setting["Source"], string> = {
  Default: "Default",
  Environment: "Environment",
  File: "Settings file",
  CommandLine: "Command line",
  DatabaseRecord: "This database",
};

export const sourceLabel = (s: Setting) => SOURCE_LABELS[s.Source];

// matches reports whether all words, which must be in lower case, occur in the Key, Description,
// Value or Name of a setting.
export const matches = (s: Setting, words: string[]) => {
  const text = `${s.Key} ${s.Description} ${s.Value} ${s.Name}`.toLowerCase();
  return words.every((word) => text.includes(word));
};
