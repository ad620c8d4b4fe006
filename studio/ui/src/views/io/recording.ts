// The disk operations of a database's storage environments, read from a live feed or a file.
// docs/internals/format/iometrics.md describes the file, and the events, which are the same in
// both.

import { parseTimestamp } from "../../lib/format";

const HISTORY_MAX = 100_000; // events kept across all environments, roughly ten megabytes

export interface IoEvent {
  sequence: number; // numbers the events of an environment, from 1 each time it is opened
  type: string; // a key of EVENT_TYPES
  file: string;
  start: number; // in Unix milliseconds, with a fraction
  duration: number; // in milliseconds
  size: number; // in bytes
  failed: boolean;
}

export interface Environment {
  name: string;
  type: string; // for example "Documents" or "Index"
  path: string;
  // the number of events that were dropped because they came faster than the feed could send them
  lost: number;
  events: IoEvent[]; // sorted by end time
  hasOtherEvents: boolean; // some events belong to the track "other"
  // The operations that are still in progress.
  running: Pick<IoEvent, "type" | "file" | "start" | "size">[];
}

// A track is a category of events that are drawn in the same lane of the timeline.
export const TRACKS = ["journal", "flush", "sync", "other"] as const;
export type Track = (typeof TRACKS)[number];

export const EVENT_TYPES: Record<string, { track: Track; name: string }> = {
  JournalWrite: { track: "journal", name: "Journal write" },
  JournalFill: { track: "journal", name: "New journal" },
  Flush: { track: "flush", name: "Flush" },
  DataWrite: { track: "flush", name: "Data write" },
  DataGrow: { track: "flush", name: "Data file growth" },
  Sync: { track: "sync", name: "Sync" },
  HeaderWrite: { track: "sync", name: "Header write" },
  OtherWrite: { track: "other", name: "Other write" },
  Recovery: { track: "other", name: "Recovery" },
};

export const eventTrack = (type: string): Track => EVENT_TYPES[type]?.track ?? "other";
export const environmentTitle = (env: Environment) => (env.type === "Documents" ? "Documents" : env.name);
export const endTime = (e: IoEvent) => e.start + e.duration;

// isComposite reports whether an event of this type spans other events, as a Flush spans its
// writes. The list of the slowest operations skips such events.
export const isComposite = (type: string) => type === "Flush" || type === "Recovery";

// formatTimestamp converts Unix milliseconds back to a timestamp with microseconds.
function formatTimestamp(ms: number): string {
  const micros = Math.round((ms - Math.floor(ms)) * 1000);
  return new Date(ms).toISOString().replace("Z", `${String(Math.min(micros, 999)).padStart(3, "0")}Z`);
}

const parseEvent = (e: any, previous?: IoEvent): IoEvent => ({
  sequence: e.Sequence,
  type: e.Type,
  file: previous?.file === e.File ? previous!.file : e.File, // share one string among many events
  start: parseTimestamp(e.Start),
  duration: e.Duration,
  size: e.Size,
  failed: e.Failed === true,
});

function pushEvent(env: Environment, e: IoEvent) {
  env.events.push(e);
  env.hasOtherEvents ||= eventTrack(e.type) === "other";
}

// appendEvents appends events, which must not be empty, to env. `lost` is the number of events that
// the server reports as dropped just before them.
//
// After a reconnect, the feed starts again at the oldest event that the server has kept. The
// overlapping events of env are then replaced. `lost` may then also count events that env already
// has, so only the actual gap in the sequence numbers is added to env.lost.
function appendEvents(env: Environment, events: IoEvent[], lost: number) {
  const first = events[0]!;
  if (first.sequence <= (env.events.at(-1)?.sequence ?? 0)) {
    env.events = env.events.filter((e) => endTime(e) < endTime(first));
    // If an earlier event still has such a high number, the numbering has restarted, because the
    // environment was reopened or recreated.
    if ((env.events.at(-1)?.sequence ?? 0) >= first.sequence) env.events = [];
  }
  const last = env.events.at(-1);
  if (last) env.lost += Math.min(lost, first.sequence - last.sequence - 1);
  for (const e of events) pushEvent(env, e);
}

export class Recording {
  environments: Environment[] = [];

  // add takes a feed message. After a reconnect, the feed repeats the server's history.
  add(message: { Environments: any[] }) {
    for (const payload of message.Environments) {
      const env = this.#environment(payload);
      env.running = payload.Running.map((r: any) => ({ type: r.Type, file: r.File, start: parseTimestamp(r.Start), size: r.Size }));
      const events: IoEvent[] = [];
      for (const e of payload.Events) events.push(parseEvent(e, events.at(-1) ?? env.events.at(-1)));
      if (events.length > 0) appendEvents(env, events, payload.Lost);
    }
    // Each environment gets an equal share of HISTORY_MAX. It may exceed its share by 10%, so that
    // old events are not removed for every message.
    const max = Math.floor(HISTORY_MAX / Math.max(1, this.environments.length));
    for (const env of this.environments) {
      if (env.events.length > max * 1.1) env.events.splice(0, env.events.length - max);
    }
  }

  // #environment returns the environment with this name and type, and adds it if it is new.
  #environment({ Name, Type, Path = "" }: any): Environment {
    let env = this.environments.find((e) => e.name === Name && e.type === Type);
    if (!env) {
      env = { name: Name, type: Type, path: Path, lost: 0, events: [], hasOtherEvents: false, running: [] };
      this.environments.push(env);
    }
    return env;
  }

  // span returns the time from the first start to the last end, or undefined if there are no
  // events.
  span(): [number, number] | undefined {
    const all = this.environments.flatMap((env) => (env.events.length ? [env.events[0]!.start, endTime(env.events.at(-1)!)] : []));
    return all.length ? [Math.min(...all), Math.max(...all)] : undefined;
  }

  // lines returns the lines of an export file, each ending with a newline.
  lines(database: string, node: string): string[] {
    const takenAt = new Date().toISOString();
    const list: object[] = [{ Format: "rookery-io-metrics", Version: 1, Database: database, Node: node, Taken: takenAt }];
    for (const env of this.environments) {
      list.push({ Environment: env.name, Type: env.type, Path: env.path, Lost: (env.events[0]?.sequence ?? 1) - 1 });
      for (const e of env.events) {
        const [Start, Failed] = [formatTimestamp(e.start), e.failed || undefined];
        list.push({ Sequence: e.sequence, Type: e.type, File: e.file, Start, Duration: e.duration, Size: e.size, Failed });
      }
    }
    list.push({ Events: this.environments.reduce((sum, env) => sum + env.events.length, 0) });
    return list.map((line) => JSON.stringify(line) + "\n");
  }
}

// parseRecording parses an exported file. It throws an Error that explains what is wrong with an
// invalid file.
export function parseRecording(text: string): { recording: Recording; database: string; takenAt: string } {
  const lines = text.split("\n").filter(Boolean);
  let header: any;
  try {
    header = JSON.parse(lines[0] ?? "");
  } catch {
    /* The format check below reports this. */
  }
  if (header?.Format !== "rookery-io-metrics") throw new Error("This is not an I/O recording. Use Export in this view to create one.");
  if (header.Version !== 1) throw new Error("This file was created by a newer version of Rookery.");
  const recording = new Recording();
  let hasEndLine = false;
  let env: Environment | undefined;
  lines.slice(1).forEach((line, i) => {
    try {
      const payload = JSON.parse(line);
      if (payload.Environment !== undefined) {
        env = {
          name: payload.Environment,
          type: payload.Type,
          path: payload.Path,
          lost: 0,
          events: [],
          hasOtherEvents: false,
          running: [],
        };
        recording.environments.push(env);
      } else if (payload.Sequence !== undefined) pushEvent(env!, parseEvent(payload, env!.events.at(-1)));
      else hasEndLine = payload.Events !== undefined;
    } catch {
      // An invalid last line means that the file was truncated, which is reported below.
      if (i < lines.length - 2) throw new Error(`Line ${i + 2} of the file is damaged.`);
    }
  });
  if (!hasEndLine) throw new Error("The file is incomplete.");
  return { recording, database: header.Database, takenAt: header.Taken };
}
