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

function collectLocations(value: unknown, id: string, locations: GeoPoint[]) {
  if (typeof value !== "object" || value === null) return;
  const entries = Object.entries(value);
  const latitude = entries.find(([key]) => LATITUDE.test(key))?.[1];
  const longitude = entries.find(([key]) => LONGITUDE.test(key))?.[1];
  if (isWithin(latitude, 90) && isWithin(longitude, 180)) locations.push({ id, latitude, longitude });
  for (const [key, child] of entries) if (key !== "@metadata") collectLocations(child, id, locations);
}

export function findLocations(rows: any[]): GeoPoint[] {
  const locations: GeoPoint[] = [];
  rows.forEach((row, i) => collectLocations(row, row?.["@metadata"]?.["@id"] ?? String(i + 1), locations));
  return locations;
}
