// Builds an uncompressed ZIP archive from a few small text files (PKWARE's APPNOTE, section 4.3).

const UTF8_FLAG = 1 << 11; // file names are in UTF-8
const DOS_EPOCH = (1 << 5) | 1; // 1980-01-01; a fixed date makes archives reproducible

function crc32(data: Uint8Array): number {
  let crc = ~0;
  for (const byte of data) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

// uint16s and uint32s encode numbers as little-endian bytes.
const uint16s = (...numbers: number[]) => numbers.flatMap((n) => [n & 0xff, (n >>> 8) & 0xff]);
const uint32s = (...numbers: number[]) => numbers.flatMap((n) => uint16s(n, n >>> 16));

// zip returns the parts of an archive. It takes up to 65,535 files, each as a path and its text.
// The archive holds each file after its local header, then the central directory with another
// header for each file, and then the end record. All headers and the end record start with a 32-bit
// signature.
export function zip(files: [string, string][]): BlobPart[] {
  const encoder = new TextEncoder();
  const [entries, directory]: Uint8Array<ArrayBuffer>[][] = [[], []];
  let [offset, directoryBytes] = [0, 0];
  for (const [path, text] of files) {
    const [name, data] = [encoder.encode(path), encoder.encode(text)];
    // Both headers have these fields: the version needed to extract (20 means 2.0), the flags, the
    // compression method (0 means none), the time, the date, the CRC-32, the compressed and the
    // uncompressed size, and the lengths of the name and of the extra field.
    const sharedFields = [
      ...uint16s(20, UTF8_FLAG, 0, 0, DOS_EPOCH),
      ...uint32s(crc32(data), data.length, data.length),
      ...uint16s(name.length, 0),
    ];
    const localHeader = new Uint8Array([...uint32s(0x04034b50), ...sharedFields, ...name]);
    // The central header adds the version that created the archive before the shared fields. After
    // them come the comment length, the disk number, the internal and the external attributes, and
    // the offset of the local header.
    const centralHeader = new Uint8Array([
      ...uint32s(0x02014b50),
      ...uint16s(20),
      ...sharedFields,
      ...uint16s(0, 0, 0),
      ...uint32s(0, offset),
      ...name,
    ]);
    entries!.push(localHeader, data);
    directory!.push(centralHeader);
    offset += localHeader.length + data.length;
    directoryBytes += centralHeader.length;
  }
  // The end record has two disk numbers, the number of files on this disk and in total, the size
  // and the offset of the central directory, and the comment length.
  const endRecord = [
    ...uint32s(0x06054b50),
    ...uint16s(0, 0, files.length, files.length),
    ...uint32s(directoryBytes, offset),
    ...uint16s(0),
  ];
  return [...entries!, ...directory!, new Uint8Array(endRecord)];
}
