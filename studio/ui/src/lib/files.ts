// saveFile downloads a file that was generated in the browser. For a file that the server provides,
// use a link with the download attribute instead.

export function saveFile(name: string, parts: BlobPart[], type = "application/x-ndjson") {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(parts, { type }));
  link.download = name;
  link.click();
  // Release the blob only after a minute, when the browser has started to read it.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
