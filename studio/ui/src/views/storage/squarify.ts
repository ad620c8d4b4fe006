// Lays out a treemap: rectangles with areas proportional to their sizes, and as close to square as
// possible. See Bruls, Huizing and van Wijk, "Squarified Treemaps", 2000.

export interface Rect {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface Box<T> extends Rect {
  item: T;
}

// squarify divides area among items, largest first, and omits items of size 0.
//
// Each round fills one strip along the shorter side of the free area. The strip takes the largest
// remaining item, and then further items as long as that does not worsen the aspect ratio of its
// most elongated rectangle. The strip is then cut off the free area.
export function squarify<T extends { size: number }>(items: T[], area: Rect): Box<T>[] {
  const remaining = items.filter((i) => i.size > 0).sort((a, b) => b.size - a.size);
  const boxes: Box<T>[] = [];
  let { x, y, width, height } = area;
  let total = remaining.reduce((sum, i) => sum + i.size, 0);
  while (remaining.length > 0 && width > 0 && height > 0) {
    const scale = (width * height) / total; // square pixels per byte
    const side = Math.min(width, height);
    // worstAspectRatio rates a strip of the first `count` remaining items, whose sizes add up to
    // `sum`. Only the largest and the smallest item can be the most elongated.
    const worstAspectRatio = (count: number, sum: number) => {
      const thickness = (sum * scale) / side;
      const [long, short] = [remaining[0]!, remaining[count - 1]!].map((i) => (i.size * scale) / thickness);
      return Math.max(long! / thickness, thickness / short!);
    };
    let [count, sum] = [1, remaining[0]!.size];
    while (count < remaining.length && worstAspectRatio(count + 1, sum + remaining[count]!.size) <= worstAspectRatio(count, sum))
      sum += remaining[count++]!.size;

    const thickness = (sum * scale) / side;
    let offset = 0;
    for (const item of remaining.splice(0, count)) {
      const length = (item.size * scale) / thickness;
      boxes.push(
        width >= height
          ? { item, x, y: y + offset, width: thickness, height: length }
          : { item, x: x + offset, y, width: length, height: thickness },
      );
      offset += length;
    }
    if (width >= height) [x, width] = [x + thickness, width - thickness];
    else [y, height] = [y + thickness, height - thickness];
    total -= sum;
  }
  return boxes;
}
