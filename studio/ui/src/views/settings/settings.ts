// Settings as the server tells them, and where each comes from in words.

export interface Setting {
  Key: string;
  Value: string;
  Default: string;
  Source: "Default" | "Environment" | "File" | "CommandLine" | "DatabaseRecord";
  Name: string; // of the variable or the file
  Description: string; // Markdown, of which only `code` and links are used
  Acts: boolean;
  OfDatabases: boolean; // a database may have its own value
}

const sources: Record<Setting["Source"], string> = {
  Default: "Default",
  Environment: "Environment",
  File: "Settings file",
  CommandLine: "Command line",
  DatabaseRecord: "This database",
};

export const originOf = (s: Setting) => sources[s.Source];

// matches tells whether all words stand in the name, the value or the description.
export const matches = (s: Setting, words: string[]) => {
  const text = `${s.Key} ${s.Description} ${s.Value} ${s.Name}`.toLowerCase();
  return words.every((word) => text.includes(word));
};
