// Builds an uncompressed ZIP archive from a few small text files (PKWARE's APPNOTE, section 4.3).

const UTF8 = 1 << 11;
const FIRST_DAY = (1 << 5) | 1; // 1980-01-01; a fixed date makes archives reproducible

function crc32(data: Uint8Array): number {
  let crc = ~0;
  for (const byte of data) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0;
}

const two = (...numbers: number[]) => numbers.flatMap((n) => [n & 0xff, (n >>> 8) & 0xff]);
const four = (...numbers: number[]) => numbers.flatMap((n) => two(n, n >>> 16));

// zip takes up to 65,535 files, each as a path and its text.
export function zip(files: [string, string][]): BlobPart[] {
  const encoder = new TextEncoder();
  const [entries, directory]: Uint8Array<ArrayBuffer>[][] = [[], []];
  let [offset, directoryBytes] = [0, 0];
  for (const [path, text] of files) {
    const [name, data] = [encoder.encode(path), encoder.encode(text)];
    const common = [...two(20, UTF8, 0, 0, FIRST_DAY), ...four(crc32(data), data.length, data.length), ...two(name.length, 0)];
    const local = new Uint8Array([...four(0x04034b50), ...common, ...name]);
    const central = new Uint8Array([...four(0x02014b50), ...two(20), ...common, ...two(0, 0, 0), ...four(0, offset), ...name]);
    entries!.push(local, data);
    directory!.push(central);
    offset += local.length + data.length;
    directoryBytes += central.length;
  }
  const end = [...four(0x06054b50), ...two(0, 0, files.length, files.length), ...four(directoryBytes, offset), ...two(0)];
  return [...entries!, ...directory!, new Uint8Array(end)];
}
