// Lays out a treemap: rectangles with areas proportional to their sizes, and as close to square as
// possible. See Bruls, Huizing and van Wijk, "Squarified Treemaps", 2000.

export interface Area {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface Box<T> extends Area {
  of: T;
}

export function squarify<T extends { size: number }>(items: T[], area: Area): Box<T>[] {
  const left = items.filter((i) => i.size > 0).sort((a, b) => b.size - a.size);
  const boxes: Box<T>[] = [];
  let { x, y, width, height } = area;
  let total = left.reduce((sum, i) => sum + i.size, 0);
  while (left.length > 0 && width > 0 && height > 0) {
    const scale = (width * height) / total; // square pixels per byte
    const side = Math.min(width, height);
    const worst = (count: number, sum: number) => {
      const thickness = (sum * scale) / side;
      const [long, short] = [left[0]!, left[count - 1]!].map((i) => (i.size * scale) / thickness);
      return Math.max(long! / thickness, thickness / short!);
    };
    let [count, sum] = [1, left[0]!.size];
    while (count < left.length && worst(count + 1, sum + left[count]!.size) <= worst(count, sum)) sum += left[count++]!.size;

    const thickness = (sum * scale) / side;
    let along = 0;
    for (const of of left.splice(0, count)) {
      const length = (of.size * scale) / thickness;
      boxes.push(
        width >= height
          ? { of, x, y: y + along, width: thickness, height: length }
          : { of, x: x + along, y, width: length, height: thickness },
      );
      along += length;
    }
    if (width >= height) [x, width] = [x + thickness, width - thickness];
    else [y, height] = [y + thickness, height - thickness];
    total -= sum;
  }
  return boxes;
}
