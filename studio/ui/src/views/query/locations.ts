// Finds locations in documents: objects that have a latitude and a longitude under common field
// names.

export interface GeoPoint {
  id: string; // the document ID, or else the row number
  latitude: number; // in degrees
  longitude: number;
}

const LATITUDE = /^(lat|latitude)$/i;
const LONGITUDE = /^(lon|lng|long|longitude)$/i;

const isWithin = (value: unknown, limit: number): value is number => typeof value === "number" && Math.abs(value) <= limit;

function find(value: unknown, id: string, into: GeoPoint[]) {
  if (typeof value !== "object" || value === null) return;
  const members = Object.entries(value);
  const latitude = members.find(([key]) => LATITUDE.test(key))?.[1];
  const longitude = members.find(([key]) => LONGITUDE.test(key))?.[1];
  if (isWithin(latitude, 90) && isWithin(longitude, 180)) into.push({ id, latitude, longitude });
  for (const [key, member] of members) if (key !== "@metadata") find(member, id, into);
}

export function findLocations(rows: any[]): GeoPoint[] {
  const found: GeoPoint[] = [];
  rows.forEach((row, i) => find(row, row?.["@metadata"]?.["@id"] ?? String(i + 1), found));
  return found;
}
