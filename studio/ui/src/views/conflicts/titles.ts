// Names conflicting versions after the nodes that wrote them.

// SOURCES describes the entries of change vectors that do not belong to a node of this cluster. An
// empty text marks an entry that does not identify a source.
const SOURCES: Record<string, string> = {
  RAFT: "a cluster-wide transaction",
  FRGN: "another cluster",
  ...Object.fromEntries(["TRXN", "FRFT", "FTRX", "RCVD", "HLDR"].map((tag) => [tag, ""])),
};

const parseEntries = (changeVector: string) =>
  [...changeVector.matchAll(/(\w+):(\d+)-([\w+/]+)/g)].map(([, tag, etag, id]) => ({ tag: tag!, etag: BigInt(etag!), id }));

// versionTitles returns a title such as "Version 1 from node B" for each change vector. A version
// comes from the nodes whose writes no other version contains.
export function versionTitles(changeVectors: string[]): string[] {
  const vectors = changeVectors.map(parseEntries);
  return vectors.map((entries, i) => {
    const others = vectors.filter((vector) => vector !== entries).flat();
    const unique = entries.filter((e) => !others.some((other) => other.id === e.id && other.tag === e.tag && other.etag >= e.etag));
    const sources = [...new Set(unique.map((e) => SOURCES[e.tag] ?? `node ${e.tag}`))].filter(Boolean);
    return `Version ${i + 1}${sources.length ? ` from ${sources.join(" and ")}` : ""}`;
  });
}
